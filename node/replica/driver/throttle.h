// Lets work through at once if there was none for an interval, and otherwise once per interval. So
// a quiet node adds no delay, and a busy one wakes other threads and nodes for whole batches.
#pragma once

#include <chrono>
#include <optional>

#include "node/base/time.h"

namespace aspen::replica {

class Throttle {
 public:
  static constexpr Duration interval = std::chrono::milliseconds(2);
  // Beyond the interval, so that on a busy node other work comes first and no timer has to fire.
  static constexpr Duration delay_max = std::chrono::milliseconds(3);

  [[nodiscard]] bool open(Instant now) const noexcept { return !last_ || now - *last_ >= interval; }
  void passed(Instant now) noexcept { last_ = now; }
  // When work that waits must go. Precondition: something has passed.
  [[nodiscard]] Instant deadline() const noexcept { return last_.value_or(Instant()) + delay_max; }

 private:
  std::optional<Instant> last_;
};

}  // namespace aspen::replica
