// Waiting that can be ended. Any thread.
#pragma once

#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "node/base/time.h"

namespace aspen {

// True: the time is up. False: `stop` was requested before.
[[nodiscard]] inline bool sleep_unless_stopped(const std::stop_token& stop, Duration duration) {
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  static_cast<void>(never.wait_for(lock, stop, duration, [] { return false; }));
  return !stop.stop_requested();
}

// Until `stop` is requested.
inline void wait_until_stopped(const std::stop_token& stop) {
  while (sleep_unless_stopped(stop, std::chrono::hours(1))) {
  }
}

}  // namespace aspen
