#include "node/server/etcd/adoption.h"

#include <unistd.h>

#include <sstream>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/net/tls/self_signed.h"
#include "node/platform/posix/clock.h"
#include "node/server/bootstrap_plan.h"
#include "node/server/etcd/fence.h"
#include "node/server/etcd/legacy_layout.h"
#include "node/server/etcd/live_copy.h"
#include "node/storage/data_directory/convert.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/data_directory/recover.h"
#include "node/storage/data_directory/small_file.h"

namespace aspen::etcd {

namespace {

constexpr const char* origin_file = "/origin";  // "TERM INDEX"
constexpr const char* forced_file = "/forced";  // the last start had --force-new-cluster

}  // namespace

Adoption::Adoption(const Ports& ports, const EtcdSettings& settings)
    : ports_(ports),
      settings_(settings),
      paths_{settings.node.data_dir, settings.node.wal_dir},
      config_(settings.node) {}

std::unique_ptr<StartFailure> Adoption::failure_of(const Result<void>& result) const {
  return result ? nullptr : failure("--data-dir " + paths_.data_directory, result.error());
}

std::unique_ptr<StartFailure> Adoption::open() {
  if (auto failed = arrange()) return failed;
  if (found_.root != paths_.data_directory) {
    Generations& generations = generations_.emplace(ports_.files, ports_.log, found_.root);
    if (auto failed = generations.open(paths_.data_directory)) {
      generations_.reset();
      return failed;
    }
    config_.data_dir = generations.directory();
    discard_staging();
  }
  config_.initial_cluster = found_.initial;
  if (auto failed = create_self_signed()) return failed;
  if (found_.etcd) {
    const etcd_files::EtcdDirectory& etcd = *found_.etcd;
    ports_.log.info("node", "found etcd's data",
                    {{"members", std::uint64_t{etcd.members.size()}},
                     {"term", etcd.last.term},
                     {"index", etcd.last.index}});
    return failure_of(
        data_directory::write_small_file(ports_.files, found_.root + note_file, note_of(etcd))
            .and_then([this] { return record_force(); }));
  }
  if (!found_.used) return nullptr;
  std::istringstream stored(
      data_directory::read_small_file(ports_.files, found_.root + origin_file).value_or(""));
  if (LogId id; stored >> id.term.value >> id.index.value) origin_ = id;
  if (found_.removed) {
    ports_.log.warn("node", "the member has been permanently removed from the cluster");
  }
  if (settings_.force_new_cluster && !found_.live_copy) {
    if (auto failed = force_new_cluster()) return failed;
  }
  return failure_of(record_force());
}

Result<void> Adoption::record_force() {
  const std::string path = found_.root + forced_file;
  if (settings_.force_new_cluster == path_exists(path)) return {};
  if (settings_.force_new_cluster) return data_directory::write_small_file(ports_.files, path, "");
  return ports_.files.remove(path).and_then(
      [this] { return ports_.files.sync_directory(found_.root); });
}

std::unique_ptr<StartFailure> Adoption::arrange() {
  const std::string& directory = paths_.data_directory;
  std::vector<std::unique_ptr<FileLock>> locks;
  for (const char* root : {"", data_directory::etcd_root}) {
    Result<std::unique_ptr<FileLock>> locked = lock_root(ports_.files, directory + root);
    if (!locked) return lock_failure(directory, locked.error());
    locks.push_back(std::move(*locked));
  }
  if (!is_fenced(ports_.files, paths_) && path_exists(paths_.backend())) {
    Result<std::unique_ptr<FileLock>> locked = etcd_files::lock_backend(ports_.files, paths_);
    if (!locked) return failure("--data-dir " + directory + ": member/snap/db", locked.error());
    etcd_lock_ = std::move(*locked);
  }
  const auto layout = migrate_layout(ports_.files, ports_.log, paths_, settings_);
  if (!layout) return std::make_unique<StartFailure>(layout.error());
  auto surveyed = survey(ports_.files, paths_, settings_, {layout->root});
  if (!surveyed) return std::make_unique<StartFailure>(surveyed.error());
  found_ = std::move(*surveyed);
  if (found_.used && !found_.live_copy) {
    const std::string node = data_directory::node_directory(ports_.files, directory);
    if (auto full = data_directory::make_room_to_start(ports_.files, ports_.log, node)) return full;
  }
  if (auto failed = found_.used ? failure_of(fence()) : nullptr) return failed;
  return found_.live_copy ? adopt_copy() : nullptr;
}

// The result becomes the next generation in one rename, which also outdates the copy's marker.
std::unique_ptr<StartFailure> Adoption::adopt_copy() {
  FileSystem& files = ports_.files;
  const Result<std::uint64_t> newest = data_directory::newest_generation(files, found_.root);
  if (!newest) return failure(found_.root, newest.error());
  const std::string copy = found_.root + "/" + std::to_string(*newest);
  ports_.log.info("node", "verifying a copy of a running member's directory");
  const auto done =
      recover_copy(files, ports_.entropy, {copy, staging(), !settings_.force_new_cluster});
  if (!done) {
    discard_staging();
    auto failed = failure(copy + " is a copy of a running member's directory, and cannot be used",
                          done.error());
    failed->text +=
        ". It is unchanged. Stop its service, move member/ away, and put the original or a "
        "complete copy in its place; otherwise replace this member, or restore a snapshot if it is "
        "the only one";
    return failed;
  }
  if (done->without_log) ports_.log.warn("node", data_directory::recovery_without_log_warning);
  ports_.log.warn(
      "node",
      "starting from a copy of a running member's directory, as a new cluster of one with a "
      "revision bump: writes since the copy are lost",
      {{"cluster", to_hex(done->cluster.value)}, {"revision", std::to_string(done->revision)}});
  return failure_of(
      files.rename(staging(), found_.root + "/" + std::to_string(*newest + 1)).and_then([&] {
        return files.sync_directory(found_.root);
      }));
}

// Safety: no orderly stop. It would flush into the copy, and mark it as a stopped member's.
void Adoption::exit_if_replaced() const {
  if (!generations_ || !generations_->replaced()) return;
  ports_.log.error("node",
                   "a copy has replaced the data directory of this running member; exiting");
  ::_exit(exit_durability);
}

std::unique_ptr<StartFailure> Adoption::create_self_signed() {
  for (const SelfSigned& pair : settings_.self_signed) {
    const std::string folder = pair.cert_file.substr(0, pair.cert_file.rfind('/'));
    const Result<void> made = ports_.files.create_directory(folder).and_then([&] {
      return net::tls::ensure_self_signed(pair.cert_file, pair.key_file, pair.hosts,
                                          settings_.self_signed_years);
    });
    if (!made) return failure(pair.cert_file, made.error());
  }
  return nullptr;
}

void Adoption::close() {
  if (!generations_) return;
  exit_if_replaced();
  discard_staging();
  if (const auto linked = data_directory::link_log(ports_.files, config_.data_dir); !linked) {
    ports_.log.warn("node", "cannot link log/ to --wal-dir; release 0.5.0 would not find the log",
                    {{"error", linked.error()}});
  }
  generations_->close();
}

// Safety: no node runs on the staging folder, and etcd's files have all that is in it.
void Adoption::discard_staging() {
  data_directory::clear_folder(ports_.files, staging());
  ASPEN_MAYBE(ports_.files.remove_directory(staging()).has_value());
}

bool Adoption::convert() {
  std::unique_lock lock(mutex_);
  if (admitted_) return true;
  converting_ = true;
  lock.unlock();
  conversion_failure_ = stage();
  lock.lock();
  converting_ = false;
  return conversion_failure_ == nullptr;
}

std::unique_ptr<StartFailure> Adoption::stage() {
  ASPEN_ASSERT(found_.etcd.has_value());
  const etcd_files::EtcdDirectory& etcd = *found_.etcd;
  data_directory::ConvertRequest request{paths_, staging(), {}};
  for (const etcd_files::EtcdMember& old : etcd.members) {
    // Others are unbound: each gets its place and the data when it answers at its address.
    Member member{{NodeId(old.id), {}},
                  old.learner ? Role::learner : Role::voter,
                  {},
                  peer_address_of(old),
                  {}};
    if (old.id != etcd.member_id) {
      request.others.push_back(std::move(member));
      continue;
    }
    member.role = Role::voter;
    member.name = config_.name;
    member.client_addresses = {config_.advertise_client};
    request.member = std::move(member);
  }
  ports_.log.info("node", "converting etcd's data; its files stay unchanged");
  if (const Result<void> done = data_directory::convert(ports_.files, ports_.entropy, request);
      !done) {
    return failure("--data-dir " + paths_.data_directory + ": cannot convert etcd's data",
                   done.error());
  }
  ports_.log.info("node", "converted etcd's data");
  return settings_.force_new_cluster ? recover(staging(), ClusterId(etcd.cluster_id)) : nullptr;
}

std::unique_ptr<StartFailure> Adoption::install() {
  ASPEN_ASSERT(found_.etcd.has_value() && generations_.has_value());
  if (conversion_failure_) return std::move(conversion_failure_);
  // Safety: a node without a cluster has no data, so its directory can be replaced.
  const Result<Identity> identity =
      data_directory::FileIdentityStore(ports_.files, config_.data_dir).load();
  if (!identity) return failure(config_.data_dir + ": identity file", identity.error());
  if (identity->initialised() || std::exchange(admitted_, false)) return nullptr;
  if (auto failed = failure_of(generations_->replace_by(staging()))) return failed;
  config_.data_dir = generations_->directory();
  origin_ = found_.etcd->last;
  return failure_of(fence());
}

void Adoption::probed(LogId announced) {
  const std::lock_guard lock(mutex_);
  if (!admitted_) origin_ = announced;
}

LogId Adoption::origin() const {
  const std::lock_guard lock(mutex_);
  return origin_.value_or(LogId{});
}

bool Adoption::admits(const wire::Assign& assign) {
  const std::lock_guard lock(mutex_);
  if (admitted_) return true;
  if (!origin_ || converting_ || settings_.force_new_cluster) return false;
  std::string refusal = join_refusal(found_.initial, assign, *origin_);
  // A conversion keeps the member IDs, and anybody can give a new cluster etcd's cluster ID.
  if (refusal.empty() && assign.self.id.value != found_.etcd->member_id) {
    refusal =
        "refusing to join: this member has etcd's data under another member ID. If the cluster "
        "that adds it has your keys, move member/ away, then remove this member and add it again";
  }
  admitted_ = refusal.empty();
  if (!admitted_ && std::exchange(refusal_, refusal) != refusal) ports_.log.error("init", refusal);
  return admitted_;
}

// Only once: a member/ that is swapped in under a running node is for the next start.
Result<void> Adoption::fence() {
  if (fenced_) return {};
  Result<void> done = fence_directory(ports_.files, paths_, found_.root);
  if (const LogId id = origin(); done && id.index) {
    done = data_directory::write_small_file(
        ports_.files, found_.root + origin_file,
        std::to_string(id.term.value) + " " + std::to_string(id.index.value) + "\n");
  }
  if (!done) return done;
  fenced_ = true;
  if (generations_) discard_staging();
  if (std::exchange(etcd_lock_, nullptr) != nullptr) {
    ports_.log.info("node", "etcd cannot start on this directory; moved its files to before-aspen/",
                    {{"snap", paths_.snap()}, {"wal", paths_.wal()}});
  }
  return {};
}

std::unique_ptr<StartFailure> Adoption::force_new_cluster() {
  const auto remains = data_directory::look_at_remains(ports_.files, config_.data_dir);
  if (!remains) {
    auto failed = failure("--force-new-cluster", remains.error());
    if (remains.error().code == Code::corrupt) {
      failed->text += data_directory::explain_damage(ports_.files, config_.data_dir);
      if (generations_)
        failed->text += ". Files belong in the highest-numbered folder of " + found_.root;
    }
    return failed;
  }
  const bool interrupted = path_exists(config_.data_dir + "/" + data_directory::recovering_file);
  if (remains->members.members.size() == 1 && !interrupted) return failure_of(renew_token_key());
  // Safety: a flag that was left in the configuration must not split the cluster at a restart.
  if (!interrupted && path_exists(found_.root + forced_file)) {
    return std::make_unique<StartFailure>(StartFailure{
        exit_usage,
        "--force-new-cluster was also set at the last start, and members were added since: remove "
        "the flag. To give up those members, delete " +
            found_.root + forced_file + " and start again"});
  }
  return recover(config_.data_dir, remains->cluster);
}

// Safety: a sole member needs no recovery, but its directory may be a copy of one that still runs.
// The two must not accept each other's tokens.
Result<void> Adoption::renew_token_key() {
  ports_.log.warn("node",
                  "this member is a cluster of one already; --force-new-cluster only replaces the "
                  "key of its login tokens");
  const Result<void> removed =
      ports_.files.remove(config_.data_dir + "/" + data_directory::token_secrets_file);
  if (!removed && removed.error().code != Code::not_found) return removed;
  return ports_.files.sync_directory(config_.data_dir);
}

std::unique_ptr<StartFailure> Adoption::recover(const std::string& directory, ClusterId of) {
  const auto done = data_directory::recover(
      ports_.files, ports_.entropy,
      {directory, of, {}, false, false, platform::posix::PosixClock().wall()});
  if (!done) return failure("--force-new-cluster", done.error());
  if (done->without_log) ports_.log.warn("node", data_directory::recovery_without_log_warning);
  ports_.log.warn(
      "node",
      "this member is a new cluster of one; remove --force-new-cluster before you add members",
      {{"cluster", to_hex(done->cluster.value)}, {"revision", std::to_string(done->revision)}});
  return nullptr;
}

}  // namespace aspen::etcd
