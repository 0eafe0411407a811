#include "node/server/etcd/survey.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/base/limits.h"
#include "node/base/written_address.h"
#include "node/server/etcd/fence.h"
#include "node/server/etcd/generations.h"
#include "node/server/etcd/live_copy.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/data_directory/small_file.h"

namespace aspen::etcd {

namespace {

constexpr const char* replace_or_restore =
    "replace this member (member remove, member add, --initial-cluster-state existing), or restore "
    "a snapshot if it is the only one";

Root read_root(FileSystem& files, const std::string& path, const std::string& directory) {
  const auto has = [&directory](const char* name) { return path_exists(directory + "/" + name); };
  Root root{path, directory};
  root.note = data_directory::read_small_file(files, path + note_file).value_or("");
  const Result<Identity> identity = data_directory::FileIdentityStore(files, directory).load();
  const bool member = has(data_directory::recovering_file) ||
                      (identity && identity->initialised() && !identity->removed);
  const bool expected =
      !member && has(data_directory::state_folder) && !has(data_directory::restoring_file);
  if (!identity && (expected || identity.error().code != Code::not_found)) {
    root.damage = identity.error();
  }
  root.removed = !member && data_directory::was_removed(files, directory);
  root.used = member || root.removed || root.damage;
  return root;
}

// What to move away to be rid of a root.
std::string files_of(const std::string& data_dir, const Root& root) {
  return root.path == data_dir ? "everything but member/ in " + data_dir : root.path;
}

class Surveyor {
 public:
  Surveyor(FileSystem& files, const etcd_files::EtcdPaths& paths, const EtcdSettings& settings,
           const RootChoice& choice)
      : files_(files),
        paths_(paths),
        settings_(settings),
        choice_(choice),
        dir_(paths.data_directory) {}

  tl::expected<Survey, StartFailure> run() {
    out_.initial = settings_.node.initial_cluster;
    for (const auto step :
         {&Surveyor::choose_root, &Surveyor::compare_with_etcd, &Surveyor::check_copy,
          &Surveyor::check_root, &Surveyor::check_log, &Surveyor::list_members}) {
      if (const auto failed = (this->*step)()) return tl::unexpected(*failed);
    }
    out_.root = root_.path;
    out_.used = root_.used;
    out_.removed = root_.removed;
    return std::move(out_);
  }

 private:
  using Failed = std::unique_ptr<StartFailure>;

  [[nodiscard]] Failed refuse(const std::string& why, int status = exit_identity) const {
    return std::make_unique<StartFailure>(StartFailure{status, "--data-dir " + dir_ + ": " + why});
  }
  // What to move away to be rid of all data.
  [[nodiscard]] std::string all_files() const {
    const bool inside = root_.path == dir_ + data_directory::etcd_root;
    return inside ? dir_ + "/member" : "everything in " + dir_;
  }

  Failed choose_root() {
    if (path_exists(dir_ + "/snap/db") && !path_exists(dir_ + "/member")) {
      return refuse("it is the member/ folder of a data directory: set --data-dir to its parent");
    }
    const Result<Root> own = read_generations(files_, choice_.path);
    if (!own) {
      return refuse(
          "expected a directory that this user can read and write: " + text_of(own.error()),
          exit_usage);
    }
    const Root flat = read_node_root(files_, dir_);
    if (own->used && flat.used) return std::make_unique<StartFailure>(two_sets(dir_, *own, flat));
    root_ = flat.used ? flat : *own;
    if (choice_.note) root_.note = *choice_.note;
    return nullptr;
  }

  Failed compare_with_etcd() {
    const bool fenced = is_fenced(files_, paths_);
    if (fenced && root_.used) return nullptr;
    // One in a separate --wal-dir does not count: check_log() looks for a log there.
    const bool only_wal_fence = !root_.used && !etcd_files::has_etcd_data(files_, paths_) &&
                                path_exists(dir_ + "/member/wal/" + etcd_files::wal_fence_file);
    if (fenced || only_wal_fence) {
      return refuse("Aspen has used this directory, but its data in " + root_.path +
                    " is gone. Put it back; otherwise stop its service, move " + all_files() +
                    " away, then " + replace_or_restore);
    }
    if (!etcd_files::has_etcd_data(files_, paths_)) {
      if (!root_.used || root_.live_copy || root_.note != fenced_note) return nullptr;
      return refuse(
          "member/snap/db was deleted, but Aspen's data was not. To wipe this member, "
          "move " +
          all_files() + " away. To keep its data, delete " + root_.path + note_file);
    }
    Result<etcd_files::EtcdDirectory> found = etcd_files::inspect(files_, paths_);
    const bool unreadable = !found && found.error().code == Code::permission_denied;
    if (root_.used && !unreadable) return is_converted(found) ? nullptr : refuse_two_histories();
    if (!found) return refuse_etcd_files(found.error());
    out_.etcd = std::move(*found);
    return nullptr;
  }

  // Safety: member/wal is not used unasked. etcd may have written a later WAL to a volume that is
  // not mounted.
  [[nodiscard]] Failed refuse_etcd_files(const Error& error) const {
    const std::string& wal_dir = paths_.wal_directory;
    if (error.code != Code::corrupt || wal_dir.empty() || !etcd_files::inspect(files_, {dir_})) {
      return failure("--data-dir " + dir_, error);
    }
    return refuse(
        "the WAL of its etcd data is in member/wal, not in --wal-dir. If etcd has run on "
        "this data with --wal-dir, mount that volume. Otherwise, as after `etcdutl "
        "snapshot restore`, move " +
            dir_ + "/member/wal/0*.wal into the directory " + wal_dir +
            ", in place of any such files there",
        exit_durability);
  }

  [[nodiscard]] bool is_converted(const Result<etcd_files::EtcdDirectory>& found) const {
    if (found) return root_.note == note_of(*found);
    // An interrupted fence leaves a part of the converted files.
    return found.error().code == Code::corrupt && !root_.note.empty() && root_.note != fenced_note;
  }

  [[nodiscard]] Failed refuse_two_histories() const {
    const std::string note = root_.note == fenced_note ? root_.path + note_file + ", " : "";
    return refuse(
        "member/snap/db is not Aspen's placeholder: etcd has run here or its files were replaced, "
        "so etcd's data and Aspen's have different histories. To keep Aspen's, move " +
        note + paths_.snap() + " and " + paths_.wal() + " away. To convert etcd's instead, move " +
        files_of(dir_, root_) + " away; every member then needs etcd's data");
  }

  Failed check_copy() {
    if (!root_.live_copy || root_.removed || out_.etcd) return nullptr;
    const std::string copy = "it is a copy of a running member's directory";
    const std::string if_moved =
        ". If the member was not running when it was copied, delete " + root_.path + marker_file;
    // kubeadm copies the marker first and the fence last, and the kubelet may start the member
    // between.
    const bool inside = root_.path == dir_ + data_directory::etcd_root;
    if (!root_.used || (inside && !is_fenced(files_, paths_))) {
      return refuse(copy +
                    ", and it is incomplete. Start the member again when the copy has ended" +
                    if_moved);
    }
    out_.live_copy = true;
    if (settings_.force_new_cluster || !has_other_voters(files_, root_.directory)) return nullptr;
    return refuse(
        copy + ", so it may lack votes and acknowledged writes. Put the original back, or move " +
        all_files() +
        " away and replace this member (member remove, member add, --initial-cluster-state "
        "existing). If the other members have no quorum, start the one with the newest log "
        "(`aspenctl recover` shows it) with --force-new-cluster; this one only if all have lost "
        "their data" +
        if_moved);
  }

  Failed check_root() {
    if (!root_.damage) return nullptr;
    const Error& error = *root_.damage;
    Failed failed = failure("--data-dir " + dir_ + ": identity file", error);
    if (error.code == Code::corrupt || error.code == Code::not_found) {
      failed->text +=
          ": put " + root_.directory +
          "/identity back from a copy of this member; otherwise stop its service, move " +
          all_files() + " away, then " + replace_or_restore;
    }
    return failed;
  }

  // Before the fence, which would move the files of another etcd in a foreign --wal-dir.
  Failed check_log() {
    data_directory::LogRequest request{root_.directory, {}, paths_.wal_directory, true};
    request.awaits_data = root_.used || out_.etcd.has_value();
    if (!root_.used) request.directory = root_.path + "/1";
    if (root_.used && (out_.live_copy || settings_.force_new_cluster)) {
      const auto foreign = data_directory::explain_foreign_log(files_, root_.directory);
      if (foreign) return refuse(*foreign + ". Then start it without --wal-dir");
    }
    if (root_.used && !root_.removed) {
      request.identity =
          data_directory::FileIdentityStore(files_, root_.directory).load().value_or(Identity());
    }
    return data_directory::check_log_location(files_, request);
  }

  Failed list_members() {
    if (!out_.etcd) return nullptr;
    etcd_files::EtcdDirectory& etcd = *out_.etcd;
    const config::InitialCluster& given = settings_.node.initial_cluster;
    const bool forced = settings_.force_new_cluster;
    if (forced) {
      std::erase_if(etcd.members, [&etcd](const auto& each) { return each.id != etcd.member_id; });
    }
    if (etcd.members.size() > limits::members_max) {
      return refuse("the etcd cluster has too many members: remove some first", exit_usage);
    }
    // After a restore or with the flag, former members are left behind on purpose.
    out_.initial = {.implied = forced || (!given.existing && (given.implied || etcd.restored)),
                    .etcd = config::InitialCluster::EtcdLog{ClusterId(etcd.cluster_id), etcd.last}};
    std::vector<config::InitialMember>& members = out_.initial.members;
    const std::string& own = settings_.node.name;
    for (const etcd_files::EtcdMember& member : etcd.members) {
      if (peer_address_of(member).empty()) {
        return refuse("etcd member " + to_hex(member.id) + " has no http or https peer URL");
      }
      // The node finds itself by name, which etcd does not keep unique. It does not wait for a
      // member without one, and a restore by etcd 3.4 names nobody.
      const bool by_id = member.name == own || (member.name.empty() && etcd.restored);
      const std::string other = by_id ? to_hex(member.id) : member.name;
      members.push_back({member.id == etcd.member_id ? own : other, peer_address_of(member),
                         member.learner && !forced});
    }
    if (members.size() > 1 || forced) return nullptr;
    // These may have joined an earlier conversion of the same files: ask them, but do not wait.
    for (const config::InitialMember& member : given.members) {
      if (member.name != own) members.push_back({"", member.peer_address, true});
    }
    return nullptr;
  }

  FileSystem& files_;
  const etcd_files::EtcdPaths& paths_;
  const EtcdSettings& settings_;
  const RootChoice& choice_;
  const std::string& dir_;
  Root root_;
  Survey out_;
};

}  // namespace

Result<Root> read_generations(FileSystem& files, const std::string& path) {
  return data_directory::newest_generation(files, path).map([&](std::uint64_t generation) {
    Root root = read_root(files, path, path + "/" + std::to_string(generation));
    root.live_copy = is_live_copy(files, path, generation);
    return root;
  });
}

Root read_node_root(FileSystem& files, const std::string& data_dir) {
  const std::string state = data_dir + "/" + data_directory::state_folder;
  const bool of_node = path_exists(data_dir + "/" + data_directory::identity_file) ||
                       path_exists(state + "/db") || path_exists(state + "/LIVE") ||
                       path_exists(data_dir + "/" + data_directory::recovering_file);
  return of_node ? read_root(files, data_dir, data_dir) : Root{data_dir};
}

StartFailure two_sets(const std::string& data_dir, const Root& one, const Root& other) {
  return {exit_identity, "--data-dir " + data_dir +
                             ": it has two sets of Aspen's data. Move the one that you do not want "
                             "away: " +
                             files_of(data_dir, one) + ", or " + files_of(data_dir, other)};
}

tl::expected<Survey, StartFailure> survey(FileSystem& files, const etcd_files::EtcdPaths& paths,
                                          const EtcdSettings& settings, const RootChoice& choice) {
  return Surveyor(files, paths, settings, choice).run();
}

std::string peer_address_of(const etcd_files::EtcdMember& member) {
  for (const std::string& url : member.peer_urls) {
    if (const Result<WrittenAddress> address = parse_written_address(url)) return address->text();
  }
  return {};
}

}  // namespace aspen::etcd
