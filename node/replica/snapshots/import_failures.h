// Decides when a member gives up receiving snapshots because its own disk keeps failing. The
// process then ends: a restart heals some causes, and makes the others visible to the
// administrator.
//
// A plain value of the SnapshotImporter.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/replica/snapshots/work.h"

namespace aspen::replica {

class ImportFailures {
 public:
  static constexpr std::size_t count_min = 3;
  static constexpr Duration time_min = std::chrono::seconds(30);

  // A full disk waits for space, and a bad snapshot is its sender's fault: neither counts.
  [[nodiscard]] static bool is_local(const Error& error) noexcept {
    return error.code == Code::io_error || error.code == Code::not_found ||
           error.code == Code::permission_denied || error.code == Code::already_exists ||
           error.code == Code::corrupt;
  }

  // Call it for each message of a sender. A long silence resets the count of failures.
  void heard(Instant now) noexcept {
    if (count_ > 0 && now - heard_at_ > snapshot_resume_timeout) count_ = 0;
    heard_at_ = now;
  }
  void installed() noexcept { count_ = 0; }

  // True: give up. An attempt has made progress if fewer bytes are missing than at every failure
  // before it.
  [[nodiscard]] bool failed(Instant now, std::uint64_t missing_bytes) noexcept {
    heard_at_ = now;
    if (count_ == 0 || missing_bytes < least_missing_bytes_) {
      count_ = 0;
      since_ = now;
      least_missing_bytes_ = missing_bytes;
    }
    return ++count_ >= count_min && now - since_ >= time_min;
  }

 private:
  std::size_t count_ = 0;  // since the last progress
  Instant since_;
  Instant heard_at_;
  std::uint64_t least_missing_bytes_ = 0;
};

}  // namespace aspen::replica
