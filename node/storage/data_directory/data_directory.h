// The node's data directory as it is found at a start: made and locked, with the identity that it
// has or is born with, and what a removed member left in it out of the way.
//
// A member that the cluster removed sealed its identity and says nothing under it any more. Started
// again, its node moves all of that into `removed-<incarnation>` and is a new one, which waits to
// be admitted. The identity is moved last, behind everything else on the disk, so that a start that
// was cut short is repeated by the next; nobody reads the folder again, and it may be deleted.
//
// Owner: the assembly. Thread: main, before the actors run. Every call blocks on the disk.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "node/base/start_failure.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/port/identity_store.h"
#include "node/port/log.h"
#include "node/port/state_store.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/layout.h"

namespace aspen::data_directory {

// Whether the directory holds, or held, a member that its cluster removed.
[[nodiscard]] bool was_removed(FileSystem& files, const std::string& path);

class DataDirectory {
 public:
  struct Parts {
    FileSystem& files;
    Entropy& entropy;
    LogSink& log;
  };
  DataDirectory(const Parts& parts, std::string path)
      : parts_(parts), path_(std::move(path)), store_(parts.files, path_) {}

  // Makes and locks it.
  [[nodiscard]] std::unique_ptr<StartFailure> open();
  // Gives an existing identity this name. Precondition: open, and the identity is not loaded yet.
  [[nodiscard]] std::unique_ptr<StartFailure> rename(const std::string& name);
  // Whether the member has ever had another name.
  [[nodiscard]] bool was_renamed() const;
  // Precondition: open. `name`: of the node, which its identity has to bear.
  [[nodiscard]] std::unique_ptr<StartFailure> load_identity(const std::string& name);
  // See log_location.h. Precondition: the identity is loaded.
  [[nodiscard]] std::unique_ptr<StartFailure> locate_log(const std::string& wal_dir, bool of_etcd);
  // The state store cannot be opened on a full disk. Spare files of the log hold nothing: they give
  // way, one by one, so that the node can vote and serve reads until there is room.
  [[nodiscard]] std::unique_ptr<StartFailure> make_room_for_state();
  // Until its first start, a restored directory has no log that would show a lost state. Refuses
  // it unless the state matches the manifest in snapshots/. Precondition: the identity is loaded.
  [[nodiscard]] std::unique_ptr<StartFailure> check_restored(const StateStore& state) const;

  // The key of this directory's node. There is none before the first call, which keeps `fresh`.
  // Precondition: the identity is loaded. Possible errors: those of small_file.h.
  [[nodiscard]] Result<std::string> node_key(std::string_view fresh);

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] const std::string& log_directory() const noexcept { return log_directory_; }
  [[nodiscard]] std::string state_directory() const { return under(state_folder); }
  [[nodiscard]] std::string snapshot_directory() const { return under(snapshots_folder); }
  [[nodiscard]] std::uint64_t free_bytes() const {
    return parts_.files.free_bytes(path_).value_or(UINT64_MAX);
  }
  // Of a node that takes part, or wants to: never a removed one.
  [[nodiscard]] const Identity& identity() const noexcept { return identity_; }
  [[nodiscard]] IdentityStore& identity_store() noexcept { return store_; }

 private:
  [[nodiscard]] std::string under(const char* name) const { return path_ + "/" + name; }
  // "--data-dir PATH" and `why`.
  [[nodiscard]] std::unique_ptr<StartFailure> refuse(int exit_status, const std::string& why) const;
  [[nodiscard]] std::unique_ptr<StartFailure> be_born(const std::string& name);
  [[nodiscard]] Result<void> leave_log();
  [[nodiscard]] Result<void> set_aside(const Identity& removed);

  const Parts parts_;
  const std::string path_;
  std::string log_directory_ = under(log_folder);
  FileIdentityStore store_;
  Identity identity_;
  std::unique_ptr<FileLock> lock_;
};

}  // namespace aspen::data_directory
