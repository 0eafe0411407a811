// How a pool (pool.h) gives its jobs to its workers, and what it tells of itself.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "node/actors/runtime/options.h"
#include "node/base/time.h"

namespace aspen::actor {

// The default placement of a pool's workers: next_worker, or own_thread if the pool runs on one.
inline constexpr std::size_t like_pool = SIZE_MAX - 3;

enum class Routing : std::uint8_t {
  least_busy,   // jobs wait together, and the least busy worker takes the next
  round_robin,  // one worker after the other, whether it is busy or not
  by_key,       // jobs of one key go to one worker, as long as the number of workers is the same
  sticky,  // jobs of a key go where others of that key are; if there are none, to any that is free
};

struct PoolOptions {
  std::size_t workers = 4;  // 1 to limits::children_max
  // Above `workers`: while jobs wait there are more workers, up to so many; of those one goes
  // whenever none has waited for `idle_time`.
  std::size_t workers_max = 0;
  Duration idle_time = std::chrono::seconds(10);
  Routing routing = Routing::least_busy;
  std::size_t jobs_per_worker = 1;  // with a worker at the same time
  std::size_t waiting_max = 1024;   // jobs that no worker has yet; 0: refuse when all are busy
  OverflowStrategy when_full = OverflowStrategy::reject_new;
  Duration waiting_time_max = std::chrono::hours(1);
  // Then the asker is told timed_out, and the worker counts as free again, or is replaced.
  Duration working_time_max = std::chrono::hours(1);
  bool replace_overdue = false;
  std::size_t burst = 1;                  // jobs that may begin at once after a pause
  std::optional<double> rate_limit = {};  // jobs that begin per second, on average

  [[nodiscard]] bool has_valid_rate() const noexcept { return rate_limit.value_or(1) >= 1e-6; }
  [[nodiscard]] Duration interval() const noexcept {
    if (!rate_limit || !has_valid_rate()) return Duration::zero();
    return Duration(static_cast<std::int64_t>(1e9 / *rate_limit));
  }
};

// When the next job may begin: a value without a clock.
class PoolPace {
 public:
  PoolPace(Duration pace, std::size_t burst)
      : pace_(pace), ahead_(pace * static_cast<std::int64_t>(burst - 1)) {}
  // Of a job that would begin now; not later than `now`: it may.
  [[nodiscard]] Instant next(Instant now) const noexcept { return std::max(due_ - ahead_, now); }
  void begin(Instant now) noexcept { due_ = std::max(due_, now) + pace_; }

 private:
  Duration pace_;
  Duration ahead_;
  Instant due_{};  // if all kept the pace
};

struct PoolStats {
  std::size_t workers = 0;
  std::size_t waiting = 0;
  std::size_t working = 0;   // jobs that are with workers
  std::uint64_t done = 0;    // whatever the answer
  std::uint64_t failed = 0;  // of them: with an error
  std::uint64_t refused = 0;
  std::uint64_t expired = 0;
  // Of all jobs that have been done, together.
  Duration waited{};
  Duration worked{};
};

}  // namespace aspen::actor
