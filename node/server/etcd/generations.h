// Where aspen-etcd keeps a node's data: DATA-DIR/member/aspen/N.
//
// kubeadm copies the data directory of a running member file by file, and copies it back over the
// directory if an upgrade fails. Such a copy is inconsistent, and has forgotten votes and entries.
// So N grows at each start and each clean stop: what is copied back lands in an older folder, and
// only the highest one is used. If that one is itself a copy of a running member, the marker file
// shows it: it exists only while the node runs, sorts first so that it is copied first, and records
// its own inode and modification time.
//
// Thread: main. Every call blocks on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "node/base/start_failure.h"
#include "node/net/tcp/file.h"
#include "node/port/file_system.h"
#include "node/port/log.h"

namespace aspen::etcd {

inline constexpr const char* marker_file = "/0-running";

// `generation`: the highest one in `root`.
[[nodiscard]] bool is_live_copy(FileSystem& files, const std::string& root,
                                std::uint64_t generation);
// Null if the root has no LOCK file yet.
[[nodiscard]] Result<std::unique_ptr<FileLock>> lock_root(FileSystem& files,
                                                          const std::string& root);
// Of a LOCK file below `data_dir` that cannot be created or locked.
[[nodiscard]] std::unique_ptr<StartFailure> lock_failure(const std::string& data_dir,
                                                         const Error& error);

class Generations {
 public:
  Generations(FileSystem& files, LogSink& log, std::string root)
      : files_(files), log_(log), root_(std::move(root)) {}

  // Locks the root and begins a generation; a precondition of the rest. `data_dir` is for errors.
  [[nodiscard]] std::unique_ptr<StartFailure> open(const std::string& data_dir);
  // Makes a folder in the root the next generation, and deletes the current one.
  [[nodiscard]] Result<void> replace_by(const std::string& folder);
  // After the node has stopped.
  void close();
  // Whether a copy has put its marker in the place of this process's.
  [[nodiscard]] bool replaced() const;

  // The node's data directory.
  [[nodiscard]] std::string directory() const { return root_ + "/" + std::to_string(generation_); }

 private:
  [[nodiscard]] std::string marker() const { return root_ + marker_file; }
  [[nodiscard]] Result<void> advance(const std::string& from);
  [[nodiscard]] Result<void> write_marker();

  FileSystem& files_;
  LogSink& log_;
  const std::string root_;
  std::unique_ptr<FileLock> lock_;
  net::tcp::File marker_;         // open, so that no copy gets its inode
  std::uint64_t generation_ = 0;  // 0: there are none
};

}  // namespace aspen::etcd
