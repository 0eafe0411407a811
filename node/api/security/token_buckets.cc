#include "node/api/security/token_buckets.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace aspen::security {
namespace {

constexpr Duration burst = std::chrono::seconds(1);

bool has_rate(const auth::IndexedRole* role) {
  return role->limits.requests_per_second > 0;
}

}  // namespace

bool TokenBuckets::take(const std::vector<const auth::IndexedRole*>& roles) {
  if (std::ranges::none_of(roles, has_rate)) return true;
  const Instant now = clock_.now();
  const std::lock_guard lock(mutex_);
  if (now >= next_sweep_) {
    std::erase_if(full_at_, [now](const auto& each) { return each.second <= now; });
    next_sweep_ = now + std::chrono::minutes(1);
  }
  const auto after_request = [&](const auth::IndexedRole* role) {
    const auto rate = std::min<std::uint64_t>(role->limits.requests_per_second, INT64_MAX);
    return std::max(full_at_[role->id], now) + burst / static_cast<std::int64_t>(rate);
  };
  for (const auth::IndexedRole* role : roles) {
    if (has_rate(role) && after_request(role) > now + burst) return false;
  }
  for (const auth::IndexedRole* role : roles) {
    if (has_rate(role)) full_at_[role->id] = after_request(role);
  }
  return true;
}

}  // namespace aspen::security
