#include "operator/kube/token_bucket.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::kube {

TokenBucket::TokenBucket(Rate rate) noexcept : rate_(rate), tokens_(rate.burst) {
  ASPEN_ASSERT(rate.per_second > 0);
  ASPEN_ASSERT(rate.burst >= 1);
}

void TokenBucket::refill(Instant now) noexcept {
  if (started_ && now > refilled_) {
    const double seconds = std::chrono::duration<double>(now - refilled_).count();
    tokens_ = std::min(rate_.burst, tokens_ + seconds * rate_.per_second);
  }
  if (!started_ || now > refilled_) refilled_ = now;
  started_ = true;
}

Duration TokenBucket::reserve(Instant now) noexcept {
  refill(now);
  tokens_ -= 1;
  if (tokens_ >= 0) return Duration{0};
  return std::chrono::duration_cast<Duration>(
      std::chrono::duration<double>(-tokens_ / rate_.per_second));
}

bool TokenBucket::try_take(Instant now) noexcept {
  refill(now);
  if (tokens_ < 1) return false;
  tokens_ -= 1;
  return true;
}

}  // namespace aspen::kube
