// Whether the cluster commits without this member: it has lacked one committed entry for too long.
// A majority has stored that entry, so its clients are better off with another member. A slow
// applier is no lag, because all members apply the same entries.
//
// It counts checks instead of time, so that a pause of the whole process is no lag either.
//
// Owner: the RaftActor.
#pragma once

#include <algorithm>
#include <cstdint>

#include "node/base/ids.h"

namespace aspen::replica {

class LogLag {
 public:
  explicit LogLag(std::uint64_t checks_max) noexcept : checks_max_(checks_max) {}

  // Call at a fixed interval. `committed`: as far as this member knows; it may fall if a majority
  // has lost entries. `stored`: committed, and durable here.
  void check(Index committed, Index stored) noexcept {
    missing_ = std::min(missing_, committed);
    if (missing_ > stored) {
      ++checks_;
    } else {
      missing_ = committed;
      checks_ = 0;
    }
  }
  [[nodiscard]] bool exceeded(Index stored) const noexcept {
    return checks_ >= checks_max_ && missing_ > stored;
  }

 private:
  const std::uint64_t checks_max_;
  Index missing_;             // what was committed checks_ checks ago
  std::uint64_t checks_ = 0;  // in a row that did not find missing_ stored
};

}  // namespace aspen::replica
