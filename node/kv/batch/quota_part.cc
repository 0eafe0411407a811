#include "node/kv/batch/quota_part.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "node/auth/errors.h"
#include "node/base/assert.h"

namespace aspen::kv {
namespace {

bool exceeds(std::int64_t used, std::int64_t added, std::uint64_t limit) {
  return limit > 0 && added > 0 && static_cast<std::uint64_t>(used + added) > limit;
}

}  // namespace

// The command began the batch, so the view has all keys.
Result<void> QuotaPart::recount(const auth::Role& role, const auth::Limits& limits) {
  const bool counted = role.limits.has_quota() && role.limits.prefix == limits.prefix;
  if (counted && limits.has_quota()) return {};
  Result<auth::Usage> usage =
      limits.has_quota() ? measure_usage(view_, limits.prefix) : auth::Usage();
  if (!usage) return tl::unexpected(usage.error());
  usage->leases = usage_of(role.id).leases;
  usage_[role.id] = *usage;
  return {};
}

Result<void> QuotaPart::charge(const Reading& keys, std::string_view key,
                               std::optional<std::size_t> value_bytes) {
  const std::vector<const auth::Role*> roles = access_.policy()->quotas_of(key);
  if (roles.empty()) return {};
  ASPEN_ASSERT(state_.has_auth);
  auth::Usage added;
  if (value_bytes) added = {static_cast<std::int64_t>(key.size() + *value_bytes), 1};
  const auto found = keys.find(key);
  if (!found) return tl::unexpected(found.error());
  if (*found) {
    const auto value = keys.value(key, **found);
    if (!value) return tl::unexpected(value.error());
    added.bytes -= static_cast<std::int64_t>(key.size() + value->size());
    --added.keys;
  }
  for (const auth::Role* role : roles) {
    ASPEN_ASSERT(role->limits.has_quota());
    Charge& total = charges_.try_emplace(role->id, Charge{&role->limits}).first->second;
    total.added.bytes += added.bytes;
    total.added.keys += added.keys;
  }
  return {};
}

// A command that does not add to an exceeded quota passes, so that a role can always shrink.
Result<void> QuotaPart::check_charges() const {
  for (const auto& [role, total] : charges_) {
    ASPEN_ASSERT(total.limits != nullptr);
    const auth::Usage used = usage_of(role);
    if (exceeds(used.keys, total.added.keys, total.limits->keys)) {
      return tl::unexpected(auth::errors::keys_exceeded);
    }
    if (exceeds(used.bytes, total.added.bytes, total.limits->bytes)) {
      return tl::unexpected(auth::errors::bytes_exceeded);
    }
  }
  return {};
}

void QuotaPart::book_charges() {
  for (const auto& [role, total] : charges_) {
    ASPEN_ASSERT(total.added.leases == 0);
    const auth::Usage used = usage_of(role);
    usage_[role] = {std::max<std::int64_t>(used.bytes + total.added.bytes, 0),
                    std::max<std::int64_t>(used.keys + total.added.keys, 0), used.leases};
  }
}

Result<std::string> QuotaPart::charge_lease(LeaseId id) {
  ASPEN_ASSERT(id != 0);
  std::vector<auth::RoleId> limited;
  for (const auth::Role* role : access_.rights().roles()) {
    if (exceeds(usage_of(role->id).leases, 1, role->limits.leases)) {
      return tl::unexpected(auth::errors::leases_exceeded);
    }
    if (role->limits.leases > 0) limited.push_back(role->id);
  }
  if (limited.empty()) return {};
  ASPEN_ASSERT(state_.has_auth);
  for (const auth::RoleId role : limited) {
    auth::Usage used = usage_of(role);
    ++used.leases;
    usage_[role] = used;
  }
  std::string ids = encode_role_ids(limited);
  batch_.put(lease_roles_row(id), ids);
  return ids;
}

// The command began the batch, so the view has the lease's row.
Result<void> QuotaPart::refund_lease(LeaseId id) {
  if (!state_.has_auth) return {};
  ASPEN_ASSERT(id != 0);
  const auto row = view_.get(lease_roles_row(id));
  if (!row) return tl::unexpected(row.error());
  if (!*row) return {};
  const auto roles = decode_role_ids(**row);
  if (!roles) return tl::unexpected(roles.error());
  for (const auth::RoleId role : *roles) {
    auth::Usage used = usage_of(role);
    if (used.leases-- > 0) usage_[role] = used;  // a deleted role has none
  }
  batch_.erase(lease_roles_row(id));
  return {};
}

void QuotaPart::count_leases(const std::vector<ReplicatedLease>& all, const LeaseChanges& changes) {
  ASPEN_ASSERT(state_.has_auth);
  for (const auto& [id, change] : changes) {
    if (!change.now) batch_.erase(lease_roles_row(id));
  }
  std::map<auth::RoleId, std::int64_t> counts;
  for (const ReplicatedLease& each : all) {
    if (each.roles.empty()) continue;
    const auto roles = decode_role_ids(each.roles);
    ASPEN_ASSERT(roles.has_value());
    for (const auth::RoleId role : *roles) ++counts[role];
    batch_.put(lease_roles_row(each.id), each.roles);
  }
  for (const auth::Role* role : access_.policy()->roles()) {
    auth::Usage used = usage_of(role->id);
    if (used.leases == counts[role->id]) continue;
    used.leases = counts[role->id];
    usage_[role->id] = used;
  }
}

auth::Usage QuotaPart::usage_of(auth::RoleId role) const {
  const auto changed = usage_.find(role);
  if (changed != usage_.end()) return changed->second.value_or(auth::Usage());
  const auto stored = stored_usage_.find(role);
  return stored == stored_usage_.end() ? auth::Usage() : stored->second;
}

}  // namespace aspen::kv
