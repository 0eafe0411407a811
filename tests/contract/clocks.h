// The clocks of tests: one that runs by real time, and one that only the test moves.
//
// Owner: the test. Any thread may read and move them.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "node/port/clock.h"

namespace aspen {

// The machine's clocks, each of which a test may set ahead.
class SteadyClock final : public Clock {
 public:
  [[nodiscard]] Instant now() const noexcept override {
    return Instant{} + std::chrono::steady_clock::now().time_since_epoch() + ahead.load();
  }
  [[nodiscard]] WallTime wall() const noexcept override {
    return WallTime{} + std::chrono::system_clock::now().time_since_epoch() + wall_ahead.load();
  }
  std::atomic<Duration> ahead{Duration::zero()};
  std::atomic<Duration> wall_ahead{Duration::zero()};
};

class ManualClock final : public Clock {
 public:
  [[nodiscard]] Instant now() const noexcept override { return Instant{ns_}; }
  [[nodiscard]] WallTime wall() const noexcept override { return WallTime{wall_start + ns_}; }
  void advance(Duration duration) { ns_ += duration.count(); }

 private:
  static constexpr std::int64_t wall_start = 1'800'000'000'000'000'000;
  std::atomic<std::int64_t> ns_ = 1'000'000'000;
};

}  // namespace aspen
