// Where aspen-etcd keeps a node's data: DATA-DIR/aspen/N, beside etcd's member/.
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
#include "node/port/file_system.h"
#include "node/port/log.h"

namespace aspen::etcd {

class Generations {
 public:
  Generations(FileSystem& files, LogSink& log, std::string data_dir)
      : files_(files), log_(log), data_dir_(std::move(data_dir)), root_(data_dir_ + "/aspen") {}

  // Locks the directory and begins a generation. A data directory of aspen-node is used as it is.
  [[nodiscard]] std::unique_ptr<StartFailure> open();
  // After the node has stopped.
  void close();

  // The node's data directory. Precondition: open.
  [[nodiscard]] std::string directory() const;
  // For files that belong to no generation.
  [[nodiscard]] const std::string& root() const noexcept { return root_; }

 private:
  [[nodiscard]] std::string marker() const { return root_ + "/0-running"; }
  [[nodiscard]] bool is_live_copy() const;
  [[nodiscard]] Result<void> advance();
  [[nodiscard]] Result<void> write_marker();

  FileSystem& files_;
  LogSink& log_;
  const std::string data_dir_;
  const std::string root_;
  std::unique_ptr<FileLock> lock_;
  std::uint64_t generation_ = 0;  // 0: there are none
};

}  // namespace aspen::etcd
