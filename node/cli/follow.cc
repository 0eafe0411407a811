#include "node/cli/follow.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/cli/backup_key.h"
#include "node/cli/base_backup.h"
#include "node/cli/lease_times.h"
#include "node/cli/location.h"
#include "node/cli/patience.h"
#include "node/cli/sightings.h"
#include "node/cli/snapshot_files.h"
#include "node/cli/trail.h"
#include "node/client/prefix.h"
#include "node/client/wait.h"
#include "node/client/watch.h"
#include "node/platform/posix/clock.h"

namespace aspen::cli {
namespace {

using client::Outcome;
using std::chrono::steady_clock;

constexpr std::size_t file_bytes = 16 * 1024 * 1024;
constexpr Duration look_interval = std::chrono::seconds(1);
// A time without changes costs files, too, but fewer.
constexpr int quiet_intervals = 10;

// The cluster as it was a moment ago.
struct Seen {
  ClusterId cluster;
  snapshot::Sighting sighting;
};

Outcome<Seen> see(client::Client& client) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  const auto read = client.range(request);  // linearizable
  if (!read) return tl::unexpected(read.error());
  const std::int64_t now_ms = platform::posix::PosixClock().wall().ns / 1'000'000;
  return Seen{ClusterId(read->header().cluster_id()), {now_ms, read->header().revision()}};
}

snapshot::Change change_of(const mvccpb::Event& event) {
  const mvccpb::KeyValue& pair = event.kv();
  snapshot::Change change;
  change.revision = pair.mod_revision();
  change.deletes = event.type() == mvccpb::Event::DELETE;
  change.key = pair.key();
  if (change.deletes) return change;
  change.value = pair.value();
  change.create_revision = pair.create_revision();
  change.version = pair.version();
  change.lease = pair.lease();
  return change;
}

// Reads every change, as a restore does.
Outcome<void> check_changes(const std::string& content) {
  const auto read = snapshot::ChangesFile::decode(content).and_then([](const auto& file) {
    return file.walk([](const snapshot::Change&) { return Result<void>(); });
  });
  if (read) return {};
  return tl::unexpected(refusal(std::string("the cluster sent changes that cannot be restored: ") +
                                read.error().what));
}

class Follower {
 public:
  Follower(const FollowedCluster& cluster, const FollowArguments& arguments, const Live& live,
           Location& location)
      : client_(cluster.client),
        options_(cluster.options),
        arguments_(arguments),
        live_(live),
        stop_(live.interruption.token()),
        location_(location),
        place_(location.place()),
        base_(cluster.options, arguments.place, live.progress) {}

  // Claims the location, and finds where to begin.
  [[nodiscard]] Outcome<void> begin();
  [[nodiscard]] Outcome<void> run();

 private:
  [[nodiscard]] Outcome<bool> go_on_behind(const StoredChanges& last, const Seen& now);
  [[nodiscard]] bool has_base(std::int64_t begin);
  void begin_anew(const Seen& now);
  void begin_file();

  // Until the end; false: the history that comes next is gone.
  [[nodiscard]] Outcome<bool> follow();
  // What is to be done each second.
  void look();
  void note_revision();
  void ask_leases();
  [[nodiscard]] bool is_due() const;
  // Stores what is there and begins the next file. It tries until the interruption, and at least
  // once.
  [[nodiscard]] Outcome<void> store();
  [[nodiscard]] Outcome<void> store_once(const StoredChanges& file, const std::string& content);

  client::Client& client_;
  const client::Options& options_;
  const FollowArguments& arguments_;
  const Live& live_;
  const std::stop_token stop_;
  Location& location_;
  BackupPlace& place_;
  BaseBackup base_;
  std::vector<StoredChanges> chain_;  // that may be this cluster's, when it began
  ClusterId cluster_;
  ClusterId in_names_;         // 0 unless another cluster has used these revisions here
  std::int64_t kept_ = 0;      // up to here all is in the place
  std::int64_t position_ = 0;  // up to here all has been told
  std::optional<Sightings> sightings_;
  std::optional<snapshot::ChangesWriter> changes_;
  std::size_t leases_asked_ = 0;
  steady_clock::time_point file_begun_;
  steady_clock::time_point looked_;
};

// ---- the beginning

Outcome<void> Follower::begin() {
  if (auto ready = place_.prepare(); !ready) return ready;
  if (auto read = location_.read(); !read) return read;
  if (!location_.listed()) return location_.listed();
  const auto now = see(client_);
  if (!now) return tl::unexpected(now.error());
  cluster_ = now->cluster;
  if (auto own = location_.admit({options_, cluster_, now->sighting.revision}); !own) return own;
  if (const auto written = location_.write_catalog(); !written)
    live_.progress(written.error().message);
  chain_ = changes_of(cluster_, location_.stored().changes);
  if (!chain_.empty()) {
    const auto goes_on = go_on_behind(newest(chain_), *now);
    if (!goes_on) return tl::unexpected(goes_on.error());
    if (*goes_on) return {};
  }
  begin_anew(*now);
  // What is wrong with the place is said at once.
  return store_once({"", kept_, kept_, now->sighting.unix_ms / 1000, in_names_},
                    changes_->finish(kept_, sightings_->take(kept_)));
}

// False: only a new beginning leads on.
Outcome<bool> Follower::go_on_behind(const StoredChanges& last, const Seen& now) {
  const std::string path = place_.path_of(last.name);
  const auto file = snapshot::ChangesFile::read(location_.files().files(), path);
  if (!file && file.error().code != Code::corrupt) {
    return tl::unexpected(location_.files().failure(path, file.error()));
  }
  const bool own = file && file->head().cluster == cluster_;
  if (own && last.last > now.sighting.revision) {
    return tl::unexpected(refusal(
        path + " belongs to another cluster with the same id: this cluster is only at revision " +
        std::to_string(now.sighting.revision) +
        ". Restore with `aspenctl backup restore`, or choose another path"));
  }
  const bool overlaps =
      file ? !own && last.last >= now.sighting.revision : last.last > now.sighting.revision;
  in_names_ = overlaps ? cluster_ : last.cluster;
  const bool usable = file && !file->head().sightings.empty();
  if (!usable || !own) {
    live_.progress(path + (usable
                               ? ": another cluster wrote this change log; starting a new log chain"
                               : ": the change log is damaged; starting a new log chain"));
    return false;
  }
  kept_ = position_ = last.last;
  sightings_.emplace(file->head().sightings.back());
  sightings_->add(now.sighting);
  begin_file();
  if (!has_base(last_trail_begin(chain_))) base_.want();
  live_.progress("resuming after revision " + std::to_string(position_) + ", archived up to " +
                 time_text(last.until));
  return true;
}

// Whether a sound backup leads into the changes that begin there.
bool Follower::has_base(std::int64_t begin) {
  for (const StoredBackup& backup : location_.newest_first()) {
    const auto origin = location_.origin_of(backup.name);
    if (!origin || origin->cluster != cluster_) continue;
    // Reading it here would keep the changes waiting, so only an unchecked one is read.
    return origin->revision >= begin &&
           (origin->checked || location_.is_sound(backup.name).value_or(false));
  }
  return false;
}

// The backup is taken later, so it has the revision from which the changes are kept.
void Follower::begin_anew(const Seen& now) {
  ASPEN_ASSERT(now.cluster == cluster_);
  kept_ = position_ = now.sighting.revision;
  sightings_.emplace(now.sighting);
  begin_file();
  base_.want();
  live_.progress("archiving changes from revision " + std::to_string(position_ + 1) +
                 "; creating a base backup");
}

void Follower::begin_file() {
  changes_.emplace(cluster_, kept_, file_bytes + file_bytes / 4);  // the last changes may be many
  leases_asked_ = 0;
  file_begun_ = steady_clock::now();
}

// ---- on and on

Outcome<void> Follower::run() {
  while (!stop_.stop_requested()) {
    const auto followed = follow();
    if (!followed) return tl::unexpected(followed.error());
    if (*followed) break;
    if (auto stored = store(); !stored) return stored;
    const auto now = patiently([this] { return see(client_); });
    if (!now) return tl::unexpected(now.error());
    if (now->cluster != cluster_) {
      return tl::unexpected(
          refusal("the endpoints now serve a different cluster: restart the command"));
    }
    live_.progress("the changes from revision " + std::to_string(kept_ + 1) + " to " +
                   std::to_string(now->sighting.revision) +
                   " are missing: they were compacted before they could be archived");
    begin_anew(*now);
    // So that whoever goes on after a crash begins here, too.
    if (auto stored = store(); !stored) return stored;
  }
  return changes_->empty() ? Outcome<void>() : store();
}

Outcome<bool> Follower::follow() {
  etcdserverpb::WatchCreateRequest range;
  range.set_key(client::prefix_start(""));
  range.set_range_end(client::prefix_end(""));
  range.set_start_revision(position_ + 1);
  client::Watch watch(client_, range, cluster_.value);
  watch.when_lost([this](const client::Failure& why) {
    live_.progress("lost the connection to " + why.endpoint + " (" + why.message +
                   "): reconnecting");
  });
  while (!stop_.stop_requested()) {
    const auto told = watch.next(stop_, look_interval);
    if (!told && told.error().code == Code::compacted) return false;
    if (!told) return tl::unexpected(told.error());
    for (const mvccpb::Event& event : *told) changes_->add(change_of(event));
    if (!told->empty()) position_ = told->back().kv().mod_revision();
    ask_leases();  // at once, as some end soon
    if (steady_clock::now() - looked_ >= look_interval) look();
    if (!is_due()) continue;
    if (const auto stored = store(); !stored) return tl::unexpected(stored.error());
  }
  return true;
}

void Follower::look() {
  looked_ = steady_clock::now();
  note_revision();
  base_.look();
}

// What fails is seen a second later.
void Follower::note_revision() {
  const auto now = see(client_);
  if (now && now->cluster == cluster_) sightings_->add(now->sighting);
}

void Follower::ask_leases() {
  const std::span<snapshot::Lease> leases = changes_->leases();
  if (ask_times(client_, leases.subspan(leases_asked_))) leases_asked_ = leases.size();
}

bool Follower::is_due() const {
  if (changes_->size_bytes() >= file_bytes) return true;
  const Duration open = steady_clock::now() - file_begun_;
  return open >= arguments_.interval * (changes_->empty() ? quiet_intervals : 1);
}

Outcome<void> Follower::store() {
  constexpr int pause_s = 10;
  ask_leases();
  const std::vector<snapshot::Sighting> sightings = sightings_->take(position_);
  const StoredChanges file{"", kept_, position_, sightings.back().unix_ms / 1000, in_names_};
  const std::string content = changes_->finish(position_, sightings);
  if (auto readable = check_changes(content); !readable) return readable;
  while (true) {
    auto stored = store_once(file, content);
    if (stored) break;
    // Only a restart can bring a new key from the environment.
    if (stop_.stop_requested() || stored.error().code == Code::unauthenticated) return stored;
    live_.progress(stored.error().message + ": trying again every " + std::to_string(pause_s) +
                   " s");
    for (int s = 0; s < pause_s && client::wait(stop_, std::chrono::seconds(1)); ++s) {
      note_revision();
    }
  }
  kept_ = position_;
  begin_file();
  return {};
}

Outcome<void> Follower::store_once(const StoredChanges& file, const std::string& content) {
  const std::string name = changes_name(file);
  if (auto stored = place_.store(name, content); !stored) return stored;
  live_.feed.show({{"revision", std::int64_t{file.last}},
                   {"until", time_text(file.until)},
                   {"changes", changes_->count()},
                   {"size_bytes", std::uint64_t{content.size()}},
                   {"file", name}});
  return {};
}

}  // namespace

client::Outcome<int> backup_follow(const FollowedCluster& cluster, const FollowArguments& arguments,
                                   const Live& live) {
  const auto keys = backup_keys();
  if (!keys) return tl::unexpected(keys.error());
  // It would begin well, and never go on after its first restart.
  if (*keys && (*keys)->secret.empty()) {
    return tl::unexpected(refusal(
        std::string(backup_key_variable) +
        ": the file has no secret key; `backup follow` needs one to read the last change log"));
  }
  auto location = Location::at(arguments.place, live.interruption.token());
  if (!location) return tl::unexpected(location.error());
  Follower follower(cluster, arguments, live, *location);
  if (const auto begun = follower.begin(); !begun) return tl::unexpected(begun.error());
  if (const auto ended = follower.run(); !ended) return tl::unexpected(ended.error());
  return 0;
}

}  // namespace aspen::cli
