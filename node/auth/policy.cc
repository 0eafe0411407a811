#include "node/auth/policy.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::auth {

IndexedRole::IndexedRole(Role role)
    : Role(std::move(role)), reads(permissions, Mode::read), writes(permissions, Mode::write) {}

Policy Policy::with(Update update) const {
  Policy next;
  next.settings_ = std::move(update.settings);
  next.withdrawn_at_ = update.withdraws ? next.settings_.version() : withdrawn_at_;
  next.users_ = users_.with(std::move(update.users), update.deleted_users);
  bool limits_change = !update.deleted_roles.empty();
  std::vector<IndexedRole> roles;
  for (Role& each : update.roles) {
    ASPEN_ASSERT(!each.name.empty());
    const Role* before = role(each.name);
    limits_change = limits_change || each.limits != (before == nullptr ? Limits() : before->limits);
    roles.emplace_back(std::move(each));
  }
  next.roles_ = roles_.with(std::move(roles), update.deleted_roles);
  next.quotas_ = quotas_;
  next.has_rate_limits_ = has_rate_limits_;
  if (limits_change) next.index_limits();
  ASPEN_ASSERT(next.withdrawn_at_ <= next.settings_.version());
  return next;
}

void Policy::index_limits() {
  std::vector<Quota> quotas;
  has_rate_limits_ = false;
  for (const IndexedRole* each : roles()) {
    has_rate_limits_ = has_rate_limits_ || each->limits.requests_per_second > 0;
    if (each->limits.has_quota()) quotas.push_back({{each->name, each->id, {}, each->limits}});
  }
  std::ranges::stable_sort(quotas, [](const Quota& a, const Quota& b) {
    return a.role.limits.prefix < b.role.limits.prefix;
  });
  for (std::size_t i = 0; i < quotas.size(); ++i) {
    std::size_t& parent = quotas[i].parent;
    const std::string& prefix = quotas[i].role.limits.prefix;
    for (parent = i; parent > 0 && !prefix.starts_with(quotas[parent - 1].role.limits.prefix);) {
      ASPEN_ASSERT(quotas[parent - 1].parent < parent);
      parent = quotas[parent - 1].parent;
    }
    ASPEN_ASSERT(parent <= i);
  }
  quotas_ = quotas.empty() ? nullptr : std::make_shared<std::vector<Quota>>(std::move(quotas));
}

// Every prefix of the key is also a prefix of the last entry that sorts at or before the key.
std::vector<const Role*> Policy::quotas_of(std::string_view key) const {
  std::vector<const Role*> found;
  if (quotas_ == nullptr) return found;
  const auto after = std::ranges::partition_point(
      *quotas_, [key](const Quota& each) { return each.role.limits.prefix <= key; });
  for (auto at = static_cast<std::size_t>(after - quotas_->begin()); at > 0;) {
    const Quota& quota = (*quotas_)[at - 1];
    if (key.starts_with(quota.role.limits.prefix)) found.push_back(&quota.role);
    ASPEN_ASSERT(quota.parent < at);
    at = quota.parent;
  }
  return found;
}

Update Policy::dump() const {
  Update all{settings_};
  for (const User* each : users()) all.users.push_back(*each);
  for (const Role* each : roles()) all.roles.push_back(*each);
  return all;
}

std::vector<const User*> Policy::users() const {
  return users_.all();
}

std::vector<const IndexedRole*> Policy::roles() const {
  return roles_.all();
}

}  // namespace aspen::auth
