// How often something may be done: a rate and a burst. Pure; the owner serialises calls.
#pragma once

#include "node/base/time.h"

namespace aspen::kube {

class TokenBucket {
 public:
  struct Rate {
    double per_second;
    double burst;
  };
  // Full at the start. Precondition: both are above 0.
  explicit TokenBucket(Rate rate) noexcept;

  // Takes one token, of the future if need be, and says how long its owner waits for it.
  [[nodiscard]] Duration reserve(Instant now) noexcept;
  // Takes one if there is one.
  [[nodiscard]] bool try_take(Instant now) noexcept;

 private:
  void refill(Instant now) noexcept;

  Rate rate_;
  double tokens_;
  Instant refilled_{};
  bool started_ = false;
};

}  // namespace aspen::kube
