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

Duration cost_of_request(const auth::IndexedRole* role) {
  const auto rate = std::min<std::uint64_t>(role->limits.requests_per_second, INT64_MAX);
  return burst / static_cast<std::int64_t>(rate);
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
    return std::max(full_at_[role->id], now) + cost_of_request(role);
  };
  for (const auth::IndexedRole* role : roles) {
    if (has_rate(role) && after_request(role) > now + burst) return false;
  }
  for (const auth::IndexedRole* role : roles) {
    if (has_rate(role)) full_at_[role->id] = after_request(role);
  }
  return true;
}

bool TokenBuckets::has_reserve(const std::vector<const auth::IndexedRole*>& roles) {
  const Instant now = clock_.now();
  const std::lock_guard lock(mutex_);
  std::erase_if(reserve_full_at_, [now](const auto& each) { return each.second <= now; });
  return std::ranges::none_of(roles, [&](const auth::IndexedRole* role) {
    const auto found = reserve_full_at_.find(role->id);
    return found != reserve_full_at_.end() && found->second > now + burst;
  });
}

void TokenBuckets::spend_reserve(const std::vector<const auth::IndexedRole*>& roles) {
  const Instant now = clock_.now();
  const std::lock_guard lock(mutex_);
  for (const auth::IndexedRole* role : roles) {
    if (!has_rate(role)) continue;
    Instant& full_at = reserve_full_at_[role->id];
    full_at = std::max(full_at, now) + cost_of_request(role);
  }
}

}  // namespace aspen::security
