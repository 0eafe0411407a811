// The request rate of each role on this member. A role may burst to one second's worth.
//
// Bound: two buckets for each role with a limit that has made a request lately.
#pragma once

#include <map>
#include <mutex>
#include <vector>

#include "node/api/pipeline/security.h"

namespace aspen::security {

class TokenBuckets final : public pipeline::RateLimiter {
 public:
  explicit TokenBuckets(const Clock& clock) : clock_(clock) {}
  [[nodiscard]] bool take(const std::vector<const auth::IndexedRole*>& roles) override;
  [[nodiscard]] bool has_reserve(const std::vector<const auth::IndexedRole*>& roles) override;
  void spend_reserve(const std::vector<const auth::IndexedRole*>& roles) override;

 private:
  const Clock& clock_;
  std::mutex mutex_;
  // When each bucket is full again (the generic cell rate algorithm).
  std::map<auth::RoleId, Instant> full_at_;
  std::map<auth::RoleId, Instant> reserve_full_at_;
  Instant next_sweep_{};
};

}  // namespace aspen::security
