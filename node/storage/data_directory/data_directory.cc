#include "node/storage/data_directory/data_directory.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/kv/read_state.h"
#include "node/storage/data_directory/aside.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/data_directory/small_file.h"
#include "node/storage/snapshot/part_directory.h"

namespace aspen::data_directory {

namespace {

// What a member keeps besides its identity. LOCK is held, and the socket belongs to the process.
constexpr std::array<const char*, 3> member_folders{log_folder, state_folder, snapshots_folder};

// What to do about a directory that cannot be made or locked.
std::string advice_for(const Error& error) {
  if (error.code == Code::unavailable) {
    return " is in use by another process: stop that process, or give each node its own directory";
  }
  if (error.code == Code::permission_denied) {
    return ": user " + std::to_string(::geteuid()) +
           " has no write permission: make that user the owner of the directory (chown)";
  }
  if (error.detail == ENOTDIR || error.code == Code::already_exists) {
    return ": a component of this path is a file: expected a directory";
  }
  if (error.detail == EROFS) return ": its file system is mounted read-only";
  return ": " + text_of(error);
}

}  // namespace

bool was_removed(FileSystem& files, const std::string& path) {
  const Result<Identity> identity = FileIdentityStore(files, path).load();
  if (identity && identity->removed) return true;
  return std::ranges::any_of(files.list_directories(path).value_or(std::vector<std::string>()),
                             [](const std::string& name) { return name.starts_with("removed-"); });
}

std::unique_ptr<StartFailure> DataDirectory::refuse(int exit_status, const std::string& why) const {
  return std::make_unique<StartFailure>(StartFailure{exit_status, "--data-dir " + path_ + why});
}

std::unique_ptr<StartFailure> DataDirectory::open() {
  if (const Result<void> made = parts_.files.create_directory(path_); !made) {
    return refuse(exit_usage, advice_for(made.error()));
  }
  Result<std::unique_ptr<FileLock>> locked = parts_.files.lock(under(lock_file));
  if (!locked) return refuse(exit_usage, advice_for(locked.error()));
  lock_ = std::move(*locked);
  return nullptr;
}

std::unique_ptr<StartFailure> DataDirectory::rename(const std::string& name) {
  ASPEN_ASSERT(lock_ != nullptr);
  Result<Identity> loaded = store_.load();
  if (!loaded || loaded->name == name) return nullptr;  // load_identity() reports errors
  const std::string former = std::exchange(loaded->name, name);
  // The marker comes first: without it, peers that know the former name refuse this member.
  Result<void> saved = write_small_file(parts_.files, under(renamed_file), former + "\n");
  if (saved) saved = store_.save(*loaded);
  if (!saved) return failure("--data-dir " + path_ + ": cannot rename the member", saved.error());
  parts_.log.warn("node", "renaming this member", {{"from", former}, {"to", name}});
  return nullptr;
}

bool DataDirectory::was_renamed() const {
  return read_small_file(parts_.files, under(renamed_file)).has_value();
}

std::unique_ptr<StartFailure> DataDirectory::load_identity(const std::string& name) {
  ASPEN_ASSERT(lock_ != nullptr);
  Result<Identity> loaded = store_.load();
  if (!loaded && loaded.error().code != Code::not_found) {
    auto failed = failure("--data-dir " + path_ + ": identity file", loaded.error());
    if (loaded.error().code == Code::corrupt) {
      failed->text +=
          ": put the file back from a copy of this member; otherwise move the directory aside, "
          "then replace this member, or restore a backup if it is the only member "
          "(docs/operations/cluster.md)";
    }
    return failed;
  }
  if (loaded && loaded->name != name) {
    return refuse(exit_identity,
                  ": the data directory belongs to node '" + loaded->name + "', not to '" + name +
                      "': correct --name or --data-dir; if this node's own directory is gone, its "
                      "identity is lost: replace this member");
  }
  if (loaded && loaded->removed) {
    if (const Result<void> moved = set_aside(*loaded); !moved) {
      return failure("cannot move the data of a removed member aside", moved.error());
    }
  } else if (loaded) {
    identity_ = std::move(*loaded);
    return nullptr;
  }
  return be_born(name);
}

std::unique_ptr<StartFailure> DataDirectory::locate_log(const std::string& wal_dir, bool of_etcd) {
  ASPEN_ASSERT(!identity_.self.incarnation.empty());
  // aspen-etcd has refused an empty directory already; only it knows whether a conversion follows.
  const LogRequest request{path_, identity_, wal_dir, of_etcd, of_etcd};
  if (auto failed = place_log(parts_.files, parts_.log, request)) return failed;
  log_directory_ =
      separate_log(parts_.files, path_, identity_.self.incarnation).value_or(under(log_folder));
  return nullptr;
}

// Its data was on another disk, which is lost: nobody can read the log without it.
Result<void> DataDirectory::leave_log() {
  parts_.log.warn("node", "the data of this member is gone except for its log; moved the log aside",
                  {{"directory", under(log_folder) + "/" + abandoned_log_folder}});
  return move_aside(parts_.files, path_, log_folder, abandoned_log_folder);
}

std::unique_ptr<StartFailure> DataDirectory::be_born(const std::string& name) {
  if (std::ranges::contains(parts_.files.list(path_).value_or(std::vector<std::string>()),
                            recovering_file)) {
    return refuse(exit_identity,
                  " holds an interrupted recovery: run `aspenctl recover` on it again");
  }
  if (newest_generation(parts_.files, path_ + etcd_root).value_or(0) != 0) {
    return refuse(exit_identity, " is a data directory of aspen-etcd: start that program on it");
  }
  // A removed member of aspen-etcd leaves placeholders there.
  const auto has_files = [this](const char* folder) {
    return !parts_.files.list(under(folder)).value_or(std::vector<std::string>()).empty();
  };
  if ((has_files("member/snap") || has_files("member/wal")) && !was_removed(parts_.files, path_)) {
    return refuse(exit_identity,
                  " is a data directory of etcd: start aspen-etcd on it to convert the data "
                  "(docs/etcd/switch-in-place.md)");
  }
  // With data but without its identity it must not answer as the old node (rule P14).
  for (const char* folder : {state_folder, log_folder}) {
    const Result<std::vector<std::string>> left = parts_.files.list(under(folder));
    if (!left || left->empty()) continue;
    if (folder == log_folder && is_volume(under(log_folder))) {
      if (const Result<void> moved = leave_log(); !moved) return failure("log", moved.error());
      continue;
    }
    return refuse(
        exit_identity,
        " has a '" + std::string(folder) +
            "' folder but no identity file: check that this is the node's data directory and that "
            "its volume is mounted; if so, put the file back from a copy of this member. Otherwise "
            "its identity is lost: replace this member, or restore a backup if it is the only one");
  }
  identity_ = {};
  identity_.name = name;
  identity_.self.incarnation = {parts_.entropy.u64(), parts_.entropy.u64()};
  if (const Result<void> saved = store_.save(identity_); !saved) {
    return failure("--data-dir " + path_ + ": identity file", saved.error());
  }
  // The same sight as a volume that is not mounted, which only people can tell apart.
  parts_.log.info("node",
                  "the data directory has no member data: starting as a new node. If this node had "
                  "data, stop it and mount its volume",
                  {{"data_dir", path_}});
  return nullptr;
}

// Safety: while the identity is in its place, this is done again from the start. So it goes last,
// when all else is durable in the other folder: a directory without an identity holds nothing.
Result<void> DataDirectory::set_aside(const Identity& removed) {
  ASPEN_ASSERT(removed.removed);
  const std::string aside = path_ + "/removed-" + to_hex(removed.self.incarnation);
  FileSystem& files = parts_.files;
  if (Result<void> made = files.create_directory(aside); !made) return made;
  if (Result<void> unlinked = unlink_log(files, path_); !unlinked) return unlinked;
  const Result<std::vector<std::string>> folders = files.list_directories(path_);
  if (!folders) return tl::unexpected<Error>(folders.error());
  for (const char* folder : member_folders) {
    if (!std::ranges::contains(*folders, folder))
      continue;  // moved before the last start was cut short
    const std::string name = aside.substr(path_.size() + 1) + "/" + folder;
    if (Result<void> moved = move_aside(files, path_, folder, name); !moved) return moved;
  }
  const Result<std::vector<std::string>> names = files.list(path_);
  if (!names) return tl::unexpected<Error>(names.error());
  ASPEN_ASSERT(std::ranges::contains(*names, identity_file));
  for (const char* name :
       {plan_file, key_file, token_secrets_file, renamed_file, log_location_file, identity_file}) {
    for (const std::string& directory : {aside, path_}) {
      if (Result<void> durable = files.sync_directory(directory); !durable) return durable;
    }
    if (!std::ranges::contains(*names, name)) continue;
    if (Result<void> moved = files.rename(under(name), aside + "/" + name); !moved) {
      return moved;
    }
  }
  for (const std::string& directory : {aside, path_}) {
    if (Result<void> durable = files.sync_directory(directory); !durable) return durable;
  }
  parts_.log.warn("node",
                  "the cluster removed this member: moved its data aside; starting as a new node "
                  "that waits to be added",
                  {{"member", removed.self.id}, {"directory", aside}});
  return {};
}

Result<std::string> DataDirectory::node_key(std::string_view fresh) {
  ASPEN_ASSERT(lock_ != nullptr);
  ASPEN_ASSERT(!identity_.self.incarnation.empty());
  Result<std::string> kept = read_small_file(parts_.files, under(key_file));
  if (kept || kept.error().code != Code::not_found) return kept;
  if (const Result<void> written = write_small_file(parts_.files, under(key_file), fresh);
      !written) {
    return tl::unexpected(written.error());
  }
  return std::string(fresh);
}

std::unique_ptr<StartFailure> DataDirectory::make_room_for_state() {
  return make_room_to_start(parts_.files, parts_.log, path_);
}

std::unique_ptr<StartFailure> DataDirectory::check_restored(const StateStore& state) const {
  if (!identity_.initialised() || identity_.started || identity_.joined) return nullptr;
  const auto incomplete = [this](const std::string& finding) {
    return refuse(exit_durability, ": the restored data is incomplete: " + finding +
                                       ": put the files back, or restore again");
  };
  const std::string snapshots = snapshot_directory();
  const Result<kv::State> read = kv::read_state(state);
  // A state at entry 1 needs no manifest, because every new log has that entry.
  if (read && read->applied.index > Index(1)) {
    const Result<bool> kept = snapshot::keeps_manifest_of(parts_.files, snapshots, read->applied);
    if (!kept) return failure(snapshots, kept.error());
    return *kept ? nullptr : incomplete(snapshots + "/*.manifest is missing or damaged");
  }
  const bool restored =
      std::ranges::any_of(parts_.files.list(snapshots).value_or(std::vector<std::string>()),
                          [](const std::string& name) { return name.ends_with(".manifest"); });
  if (!restored || (read && read->applied.index == Index(1))) return nullptr;
  if (!read) return incomplete(state.damage().value_or(text_of(read.error())));
  return incomplete(state_directory() + "/db is missing or empty");
}

}  // namespace aspen::data_directory
