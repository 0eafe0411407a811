// The due times of an open loop: evenly spaced, whatever the server does. A free client takes the
// next due time, waits for it if necessary, and counts its latency from it. So a request that finds
// all clients busy counts its wait, which corrects for coordinated omission, and needs no queue.
//
// Owner and thread: one load.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "node/base/assert.h"
#include "node/base/time.h"
#include "tests/bench/aspen_bench_load.h"

namespace aspen::bench {

class Schedule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  Schedule(double per_second, Time begin, Time end)
      : per_second_(per_second), begin_(begin), end_(end) {
    ASPEN_ASSERT(per_second > 0);
  }

  // Whether the server has had its time to catch up after the end.
  [[nodiscard]] bool expired(Time now) const { return now >= end_ + catch_up_max; }

  // The next due time; nothing after the last one.
  [[nodiscard]] std::optional<Time> take() {
    const std::chrono::duration<double> offset(static_cast<double>(taken_) / per_second_);
    if (offset >= end_ - begin_) return std::nullopt;
    ++taken_;
    return begin_ + std::chrono::duration_cast<Duration>(offset);
  }

  // Counts the requests that no client took as unanswered.
  void abandon(Time now, LoadResult& result) {
    while (const auto due = take()) result.add_unanswered(now - *due);
  }

 private:
  static constexpr std::chrono::seconds catch_up_max{2};

  double per_second_;
  Time begin_;
  Time end_;
  std::uint64_t taken_ = 0;
};

}  // namespace aspen::bench
