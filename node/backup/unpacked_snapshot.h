// Unpacks a snapshot into a Scratch folder while it streams by, and checks its state by content.
// It neither hashes nor syncs the files: the SnapshotWriter verifies the checksums of the same
// bytes.
//
// Owner: the caller. Thread: one at a time; calls block on the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "node/backup/failure.h"
#include "node/backup/meter.h"
#include "node/backup/scratch.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/checked_state.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {

// Possible codes of its failures: corrupt (the snapshot is damaged), unsupported (this program
// cannot check it: a newer format, or a machine without a temporary folder), and those of Scratch.
class UnpackedSnapshot {
 public:
  // Scratch::make() takes these arguments. `store` outlives this object.
  UnpackedSnapshot(const BackupStore& store, std::string backup, std::stop_token stop)
      : store_(store), backup_(std::move(backup)), stop_(std::move(stop)) {}

  // After a failure it takes no more pieces, and check() returns that failure.
  [[nodiscard]] const Outcome<void>& accept(std::string_view piece);
  // Call it once, after the last piece.
  [[nodiscard]] Outcome<void> check();
  // Both steps for a stored snapshot, after its checksums.
  [[nodiscard]] Outcome<void> read(BackupStore& from, const std::string& path,
                                   const Meter& meter = {});

  // Precondition of both: check() succeeded.
  [[nodiscard]] const snapshot::Manifest& manifest() const { return *head_sink_.manifest(); }
  [[nodiscard]] const data_directory::CheckedState& state() const { return *state_; }

 private:
  [[nodiscard]] Outcome<void> accept_head(std::string_view piece);
  [[nodiscard]] Outcome<void> accept_content(std::string_view piece);
  [[nodiscard]] std::string checkpoint() const { return scratch_->path() + "/checkpoint"; }

  const BackupStore& store_;
  const std::string backup_;
  const std::stop_token stop_;
  platform::posix::PosixFileSystem files_;
  Outcome<void> status_;
  snapshot::ContainerSink head_sink_;  // until it has the manifest
  std::string head_;
  std::unique_ptr<Scratch> scratch_;
  std::size_t files_done_ = 0;
  std::unique_ptr<File> file_;
  std::uint64_t file_bytes_ = 0;
  std::unique_ptr<data_directory::CheckedState> state_;  // last: it closes before the folder goes
};

}  // namespace aspen::backup
