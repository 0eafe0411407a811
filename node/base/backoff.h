// Exponential backoff: the delay doubles with each failure, up to a bound. Jitter keeps clients
// that failed together from retrying together. The caller supplies the generator, so that a
// simulation replays from its seed.
//
// Pure values, without allocation; any thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "node/base/assert.h"
#include "node/base/prng.h"
#include "node/base/time.h"

namespace aspen {

struct BackoffOptions {
  Duration min = std::chrono::milliseconds(50);
  Duration max = std::chrono::seconds(2);

  // The delay without jitter, for callers that count failures themselves.
  [[nodiscard]] constexpr Duration ceiling(std::uint64_t earlier_failures) const noexcept {
    Duration delay = min;
    for (std::uint64_t i = 0; i < earlier_failures && delay < max; ++i)
      delay += std::min(delay, max - delay);
    return std::min(delay, max);
  }
  // Uniform in the upper half of the ceiling ("equal jitter").
  [[nodiscard]] Duration draw(std::uint64_t earlier_failures, Prng& prng) const noexcept {
    const auto full = static_cast<std::uint64_t>(ceiling(earlier_failures).count());
    return Duration(static_cast<std::int64_t>(prng.between(full / 2, full)));
  }
};

// Counts consecutive failures.
class Backoff {
 public:
  Backoff() noexcept = default;
  explicit Backoff(BackoffOptions options) noexcept : options_(options) {
    ASPEN_ASSERT(options.min > Duration::zero());
    ASPEN_ASSERT(options.min <= options.max);
  }

  // Records a failure and returns the delay before the next attempt, with equal jitter.
  [[nodiscard]] Duration next(Prng& prng) noexcept { return options_.draw(count_failure(), prng); }
  // The same, but uniform in [0, ceiling), which spreads many clients of one server further.
  [[nodiscard]] Duration next_full_jitter(Prng& prng) noexcept {
    const auto full = static_cast<std::uint64_t>(options_.ceiling(count_failure()).count());
    return Duration(static_cast<std::int64_t>(prng.below(full)));
  }
  void reset() noexcept { failures_ = 0; }
  [[nodiscard]] std::uint32_t failures() const noexcept { return failures_; }

 private:
  // Enough to reach any sensible bound.
  static constexpr std::uint32_t failures_max = 20;

  std::uint32_t count_failure() noexcept {
    return failures_ < failures_max ? failures_++ : failures_;
  }

  BackoffOptions options_;
  std::uint32_t failures_ = 0;
};

// `duration`, plus or minus up to `percent` of it.
[[nodiscard]] inline Duration jittered(Duration duration, std::uint64_t percent,
                                       Prng& prng) noexcept {
  ASPEN_ASSERT(duration >= Duration{0});
  ASPEN_ASSERT(percent < 100);
  const std::int64_t spread = duration.count() / 100 * static_cast<std::int64_t>(percent);
  if (spread == 0) return duration;
  const std::uint64_t drawn = prng.below(static_cast<std::uint64_t>(2 * spread) + 1);
  return duration - Duration(spread) + Duration(static_cast<std::int64_t>(drawn));
}

}  // namespace aspen
