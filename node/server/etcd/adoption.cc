#include "node/server/etcd/adoption.h"

#include <algorithm>
#include <utility>

#include "node/base/written_address.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/recover.h"
#include "node/storage/data_directory/small_file.h"
#include "node/storage/etcd_files/convert.h"

namespace aspen::etcd {

namespace {

std::string origin_of(const etcd_files::EtcdDirectory& etcd) {
  return "cluster " + to_hex(etcd.cluster_id) + " term " + std::to_string(etcd.last.term.value) +
         " index " + std::to_string(etcd.last.index.value) + "\n";
}

// Empty if it has none that Aspen can dial.
std::string peer_address_of(const etcd_files::EtcdMember& member) {
  for (const std::string& url : member.peer_urls) {
    if (const Result<WrittenAddress> address = parse_written_address(url)) return address->text();
  }
  return {};
}

}  // namespace

Adoption::Adoption(const Ports& ports, const EtcdSettings& settings, const std::string& directory)
    : ports_(ports),
      settings_(settings),
      paths_{settings.node.data_dir, settings.wal_dir},
      config_(settings.node) {
  config_.data_dir = directory;
}

std::string Adoption::origin_file() const {
  return paths_.data_directory + "/aspen/converted-from";
}

std::unique_ptr<StartFailure> Adoption::refuse(const std::string& why) const {
  return std::make_unique<StartFailure>(
      StartFailure{exit_identity, "--data-dir " + paths_.data_directory + ": " + why});
}

std::unique_ptr<StartFailure> Adoption::prepare() {
  FileSystem& files = ports_.files;
  const Result<Identity> identity =
      data_directory::FileIdentityStore(files, config_.data_dir).load();
  // The node's own start reports a damaged identity.
  if (!identity && identity.error().code != Code::not_found) return nullptr;
  const bool member = identity && identity->initialised();
  const auto names = files.list(config_.data_dir).value_or(std::vector<std::string>());
  const auto has = [&names](const char* name) { return std::ranges::count(names, name) > 0; };
  const bool used = member || has(data_directory::recovering_file) ||
                    data_directory::was_removed(files, config_.data_dir);
  const bool has_etcd = etcd_files::has_etcd_data(files, paths_);
  if (!used) return has_etcd ? prepare_conversion() : nullptr;
  if (has_etcd) {
    if (auto failed = check_etcd_unchanged()) return failed;
  }
  return settings_.force_new_cluster ? force_new_cluster() : nullptr;
}

// Otherwise two histories lie side by side, and only a person knows which one counts.
std::unique_ptr<StartFailure> Adoption::check_etcd_unchanged() {
  const Result<etcd_files::EtcdDirectory> found = etcd_files::inspect(ports_.files, paths_);
  const Result<std::string> origin = data_directory::read_small_file(ports_.files, origin_file());
  if (!found && origin && found.error().code != Code::unavailable) {
    ports_.log.warn("node", "etcd's files are unreadable; they were converted and are not needed",
                    {{"error", found.error()}});
    return nullptr;
  }
  if (!found) return failure("--data-dir " + paths_.data_directory, found.error());
  if (origin && *origin == origin_of(*found)) return nullptr;
  return refuse(
      "etcd has run on this directory since Aspen did, so member/ and aspen/ have different "
      "histories: on every member, move aspen/ away to convert etcd's data again, or move member/ "
      "away to keep Aspen's");
}

std::unique_ptr<StartFailure> Adoption::prepare_conversion() {
  if (config_.data_dir == paths_.data_directory) {
    return refuse("it has both etcd's member/ and the files of aspen-node: move one of them away");
  }
  Result<etcd_files::EtcdDirectory> found = etcd_files::inspect(ports_.files, paths_);
  if (!found) return failure("--data-dir " + paths_.data_directory, found.error());
  etcd_ = std::move(*found);
  if (settings_.force_new_cluster) {
    std::erase_if(etcd_.members, [this](const auto& other) { return other.id != etcd_.member_id; });
  }
  config::InitialCluster& initial = config_.initial_cluster;
  initial = {.etcd = config::InitialCluster::EtcdLog{ClusterId(etcd_.cluster_id), etcd_.last}};
  bool listed = false;
  for (const etcd_files::EtcdMember& member : etcd_.members) {
    const bool self = member.id == etcd_.member_id;
    listed = listed || self;
    if (peer_address_of(member).empty()) {
      return refuse("etcd member " + to_hex(member.id) + " has no http or https peer URL");
    }
    // The node finds itself by name, which etcd does not keep unique.
    const std::string other = member.name == config_.name ? to_hex(member.id) : member.name;
    initial.members.push_back(
        {self ? config_.name : other, peer_address_of(member), member.learner});
  }
  if (!listed) {
    return refuse(
        "this member was removed from its etcd cluster: move member/ away, and add it again");
  }
  const Result<void> noted =
      data_directory::write_small_file(ports_.files, origin_file(), origin_of(etcd_));
  if (!noted) return failure(origin_file(), noted.error());
  ports_.log.info("node", "found etcd's data",
                  {{"members", std::uint64_t{etcd_.members.size()}},
                   {"term", etcd_.last.term},
                   {"index", etcd_.last.index}});
  return etcd_.members.size() == 1 ? convert() : nullptr;
}

std::unique_ptr<StartFailure> Adoption::convert() {
  etcd_files::ConvertRequest request{paths_, config_.data_dir, {}};
  for (const etcd_files::EtcdMember& old : etcd_.members) {
    // Others are unbound: each gets its place and the data when it answers at its address.
    Member member{{NodeId(old.id), {}},
                  old.learner ? Role::learner : Role::voter,
                  {},
                  peer_address_of(old),
                  {}};
    if (old.id != etcd_.member_id) {
      request.others.push_back(std::move(member));
      continue;
    }
    member.role = Role::voter;
    member.name = config_.name;
    member.client_addresses = {config_.advertise_client};
    request.member = std::move(member);
  }
  // Safety: the node has no cluster, so it has no data. Without an identity, the directory is what
  // an interrupted conversion left, or it is a damaged member's, which convert() refuses.
  const Result<Identity> identity =
      data_directory::FileIdentityStore(ports_.files, config_.data_dir).load();
  if (identity && identity->initialised()) return nullptr;
  if (identity) data_directory::clear_folder(ports_.files, config_.data_dir);
  ports_.log.info("node", "converting etcd's data; its files stay unchanged");
  if (const Result<void> done = etcd_files::convert(ports_.files, ports_.entropy, request); !done) {
    return failure("--data-dir " + paths_.data_directory + ": cannot convert etcd's data",
                   done.error());
  }
  ports_.log.info("node", "converted etcd's data");
  return nullptr;
}

std::unique_ptr<StartFailure> Adoption::force_new_cluster() {
  const std::string flag = "--force-new-cluster";
  const auto remains = data_directory::look_at_remains(ports_.files, config_.data_dir);
  if (!remains) return failure(flag, remains.error());
  const auto names = ports_.files.list(config_.data_dir).value_or(std::vector<std::string>());
  const bool interrupted = std::ranges::count(names, data_directory::recovering_file) > 0;
  if (remains->members.members.size() == 1 && !interrupted) return nullptr;
  const auto done = data_directory::recover(ports_.files, ports_.entropy,
                                            {config_.data_dir, remains->cluster, {}});
  if (!done) return failure(flag, done.error());
  ports_.log.warn(
      "node",
      "this member is a new cluster of one; remove --force-new-cluster before you add members",
      {{"cluster", to_hex(done->cluster.value)}, {"revision", std::to_string(done->revision)}});
  return nullptr;
}

}  // namespace aspen::etcd
