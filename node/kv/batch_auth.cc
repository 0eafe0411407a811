// Permissions and quotas at a command's place in the log, and the changes of users and roles.
#include <algorithm>
#include <utility>

#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/kv/batch_builder.h"
#include "node/kv/footprint.h"

namespace aspen::kv {
namespace {

bool exceeds(std::int64_t used, std::int64_t added, std::uint64_t limit) {
  return limit > 0 && added > 0 && static_cast<std::uint64_t>(used + added) > limit;
}

}  // namespace

Result<auth::Rights> rights_of(const auth::Policy& policy, const Command& command) {
  if (!policy.enabled()) return auth::Rights();
  // Only leaders propose it, and leases must expire whatever the leader has applied.
  if (std::holds_alternative<LeaseClockRequest>(command.request)) return auth::Rights();
  // The member that took it had not applied the enabling yet.
  if (!command.caller) return tl::unexpected(auth::errors::user_empty);
  return auth::Rights::of(policy, &*command.caller);
}

Result<void> BatchBuilder::authorize(const Command& command) {
  Result<auth::Rights> rights = rights_of(*policy_, command);
  if (!rights) return tl::unexpected(rights.error());
  rights_ = std::move(*rights);
  if (rights_.admin()) return {};
  ASPEN_ASSERT(policy_->enabled());
  const auth::Footprint footprint = footprint_of(command.request);
  if (Result<void> permitted = rights_.permit(footprint); !permitted) return permitted;
  // Unrelated renewals share this command, so renew() refuses them one by one.
  if (std::holds_alternative<LeaseRenewRequest>(command.request)) return {};
  ASPEN_ASSERT(footprint.lease_reads.empty());
  for (const LeaseId id : footprint.lease_writes) {
    const Result<bool> covered = may_write_lease(id);
    if (!covered) return tl::unexpected(covered.error());
    if (!*covered) return tl::unexpected(auth::errors::permission_denied);
  }
  return {};
}

Result<bool> BatchBuilder::may_write_lease(LeaseId id) const {
  return covers_lease(rights_, auth::Mode::write, {view_, id, &overlay_});
}

// Takes no revision.
Result<AuthResponse> BatchBuilder::change_auth(const AuthRequest& request) {
  const auth::Change& change = request.change;
  Result<auth::Update> update = policy_->plan(change);
  if (!update) return tl::unexpected(update.error());
  if (update->settings == policy_->settings()) return AuthResponse{state_.revision};
  ASPEN_ASSERT(update->settings.version() > policy_->settings().version());
  if (change.kind == auth::Change::Kind::set_limits) {
    const auto counted = recount(*policy_->role(change.role), change.limits);
    if (!counted) return tl::unexpected(counted.error());
  }
  for (const std::string& name : update->deleted_roles) usage_[policy_->role(name)->id].reset();
  update->settings.changed_at = state_.revision;
  write_rows(*update, batch_);
  rights_ = {};  // they point into the policy
  policy_ = std::make_shared<auth::Policy>(policy_->with(std::move(*update)));
  state_.has_auth = true;
  ASPEN_ASSERT(policy_->settings().in_use());
  return AuthResponse{state_.revision};
}

// ---- usage

// The command began the batch, so the view has all keys.
Result<void> BatchBuilder::recount(const auth::Role& role, const auth::Limits& limits) {
  ASPEN_ASSERT(overlay_.empty() || !limits.has_quota());
  const bool counted = role.limits.has_quota() && role.limits.prefix == limits.prefix;
  if (counted && limits.has_quota()) return {};
  Result<auth::Usage> usage =
      limits.has_quota() ? measure_usage(view_, limits.prefix) : auth::Usage();
  if (!usage) return tl::unexpected(usage.error());
  usage->leases = usage_of(role.id).leases;
  usage_[role.id] = *usage;
  return {};
}

auth::Usage BatchBuilder::usage_of(auth::RoleId role) const {
  const auto changed = usage_.find(role);
  if (changed != usage_.end()) return changed->second.value_or(auth::Usage());
  const auto stored = stored_usage_.find(role);
  return stored == stored_usage_.end() ? auth::Usage() : stored->second;
}

Result<void> BatchBuilder::charge(std::string_view key, std::optional<std::size_t> value_bytes) {
  const std::vector<const auth::Role*> roles = policy_->quotas_of(key);
  if (roles.empty()) return {};
  ASPEN_ASSERT(state_.has_auth);
  auth::Usage added;
  if (value_bytes) added = {static_cast<std::int64_t>(key.size() + *value_bytes), 1};
  const auto found = reading().find(key);
  if (!found) return tl::unexpected(found.error());
  if (*found) {
    const auto value = reading().value(key, **found);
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
Result<void> BatchBuilder::check_charges() const {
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

void BatchBuilder::book_charges() {
  for (const auto& [role, total] : charges_) {
    ASPEN_ASSERT(total.added.leases == 0);
    const auth::Usage used = usage_of(role);
    usage_[role] = {std::max<std::int64_t>(used.bytes + total.added.bytes, 0),
                    std::max<std::int64_t>(used.keys + total.added.keys, 0), used.leases};
  }
}

Result<void> BatchBuilder::charge_lease(LeaseId id) {
  ASPEN_ASSERT(id != 0);
  std::vector<auth::RoleId> limited;
  for (const auth::Role* role : rights_.roles()) {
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
  batch_.put(lease_roles_row(id), encode_role_ids(limited));
  return {};
}

// The command began the batch, so the view has the lease's row.
Result<void> BatchBuilder::refund_lease(LeaseId id) {
  if (!state_.has_auth) return {};
  ASPEN_ASSERT(!leases_.contains(id));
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

}  // namespace aspen::kv
