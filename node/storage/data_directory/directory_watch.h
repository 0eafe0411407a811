// Notices that a running member's files were deleted, moved away or replaced. The member would go
// on writing to its open files, and acknowledge writes that no restart finds.
//
// Owner: the assembly; it outlives the log. Thread: any. Each call asks the file system.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "node/storage/wal/segment_watch.h"

namespace aspen::data_directory {

class DirectoryWatch final : public storage::wal::SegmentWatch {
 public:
  // `on_loss` gets the path that is gone. It usually ends the process, and must not call back.
  DirectoryWatch(std::string directory, std::function<void(const std::string&)> on_loss)
      : directory_(std::move(directory)), on_loss_(std::move(on_loss)) {}

  // Adds the data directory's own files. Precondition: its lock is held and its state is open.
  void start();
  // Looks at all files, for a member that writes nothing.
  void check_all();

  void add(const std::string& path) override;
  void forget(const std::string& path) override;
  [[nodiscard]] bool confirm(const std::string& path) override;

 private:
  using Inode = std::pair<std::uint64_t, std::uint64_t>;  // device and number

  [[nodiscard]] bool is_in_place(const std::string& path) const;  // precondition: the lock is held

  const std::string directory_;
  const std::function<void(const std::string&)> on_loss_;
  std::mutex mutex_;
  // The member holds these open, so no other file can get their inodes. No inode: the member
  // replaces the file itself, and it only has to exist.
  std::map<std::string, std::optional<Inode>> files_;
};

}  // namespace aspen::data_directory
