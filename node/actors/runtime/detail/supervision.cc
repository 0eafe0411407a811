#include "node/actors/runtime/detail/supervision.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/backoff.h"
#include "node/base/limits.h"

namespace aspen::actor {

const ChildOptions& KeptOptions::defaults() noexcept {
  static const ChildOptions options;
  return options;
}

bool RestartWindow::admit(Instant now, const ChildOptions& options) {
  ASPEN_ASSERT(options.restarts_max <= limits::restarts_in_window_max);
  ASPEN_ASSERT(restarts_.empty() || restarts_.back() <= now);
  std::erase_if(restarts_, [&](Instant at) { return now - at >= options.restart_window; });
  if (restarts_.size() >= options.restarts_max) return false;
  restarts_.push_back(now);
  return true;
}

Duration backoff(const ChildOptions& options, std::size_t restart_number, Prng& prng) noexcept {
  ASPEN_ASSERT(restart_number >= 1);
  ASPEN_ASSERT(options.backoff_min <= options.backoff_max);
  return BackoffOptions{options.backoff_min, options.backoff_max}.draw(restart_number - 1, prng);
}

bool is_restarted(Restart restart, End end) noexcept {
  switch (restart) {
    case Restart::permanent:
      return true;
    case Restart::transient:
      return end == End::failed;
    case Restart::temporary:
      return false;
  }
  ASPEN_UNREACHABLE();
}

}  // namespace aspen::actor
