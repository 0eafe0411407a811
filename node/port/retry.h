// The one retry loop of callers that block. A stop request ends a pause, and the last result is
// returned. Thread: any.
#pragma once

#include <optional>
#include <stop_token>

#include "node/base/time.h"
#include "node/port/sleep.h"

namespace aspen {

// Repeats `call()` for as long as `pause_after(result, attempt)` gives a pause. Attempts count
// from 1.
[[nodiscard]] auto retry(const std::stop_token& stop, const auto& call, const auto& pause_after) {
  for (int attempt = 1;; ++attempt) {
    auto result = call();
    const std::optional<Duration> pause = pause_after(result, attempt);
    if (!pause || !sleep_unless_stopped(stop, *pause)) return result;
  }
}

// With a fixed pause, while the call fails and `again(failure)` is true. `again` may reword the
// failure.
[[nodiscard]] auto retry(Duration pause, const auto& call, const auto& again,
                         const std::stop_token& stop = {}) {
  return retry(stop, call, [&](auto& result, int) {
    const bool repeats = !result && !stop.stop_requested() && again(result.error());
    return repeats ? std::optional(pause) : std::nullopt;
  });
}

}  // namespace aspen
