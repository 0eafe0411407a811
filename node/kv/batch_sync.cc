// What a standby takes from its source beside revisions: users and roles, leases, fences, lineage.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/kv/batch_builder.h"
#include "node/kv/errors.h"
#include "node/kv/lineage.h"

namespace aspen::kv {
namespace {

// Of a lease that ended before its time to live was read. The deletes of its keys follow.
constexpr std::int64_t unread_ttl_s = 60;

template <class Named>
bool has_ascending_names(const std::vector<Named>& all) {
  return std::ranges::adjacent_find(all, std::greater_equal(), &Named::name) == all.end();
}

Result<auth::Update> policy_of(const ReplicationBatch& batch) {
  Result<auth::Update> policy = auth::decode<auth::Update>(batch.policy);
  if (!policy) return tl::unexpected(errors::invalid_batch);
  const bool unused = !policy->settings.enabled && policy->users.empty() && policy->roles.empty();
  if (!has_ascending_names(policy->users) || !has_ascending_names(policy->roles) ||
      !(policy->settings.in_use() || unused) || batch.token_key.size() != auth::token_key_bytes)
    return tl::unexpected(errors::invalid_batch);
  ASPEN_ASSERT(policy->withdraws);
  return policy;
}

}  // namespace

// Each cluster signs tokens with a key of its own. The command began the batch, so the view has
// all keys.
Result<void> BatchBuilder::replay_policy(const ReplicationBatch& batch) {
  if (batch.policy.empty()) return {};
  Result<auth::Update> next = policy_of(batch);
  if (!next) return tl::unexpected(next.error());
  const bool copies = batch.kind == ReplicationBatch::Kind::begin_copy;
  const auth::PolicyPtr former = policy_;
  auth::Settings& settings = next->settings;
  if (!copies && settings.version() <= former->settings().version()) return {};
  const bool keeps_key = !copies && former->enabled();
  settings.token_key = !settings.enabled ? ""
                       : keeps_key       ? former->settings().token_key
                                         : batch.token_key;
  erase_policy_rows(*former, batch_);
  if (copies) erase_lease_roles_rows(batch_);
  state_.has_auth = settings.in_use();
  if (state_.has_auth) write_rows(*next, batch_);
  if (!state_.has_auth) *next = {};  // as a restart would find it
  rights_ = {};                      // they point into the policy
  policy_ = std::make_shared<auth::Policy>(former->replaced_by(std::move(*next)));
  ASPEN_ASSERT(usage_.empty());
  for (const auth::Role* role : former->roles()) {
    const auth::Role* kept = policy_->role(role->name);
    if (copies || kept == nullptr || kept->id != role->id) usage_[role->id].reset();
  }
  ASPEN_ASSERT(policy_->replication() != nullptr);
  if (copies) return {};
  for (const auth::Role* role : policy_->roles()) {
    const auth::Role* known = former->role(role->name);
    const bool same = known != nullptr && known->id == role->id;
    const auto counted = recount(same ? *known : auth::Role{role->name, role->id}, role->limits);
    if (!counted) return counted;
  }
  return {};
}

Result<void> BatchBuilder::replay_sync(const SyncState& sync) {
  ASPEN_ASSERT(sync.present && overlay_.empty());
  auto fences = sync.fences.empty() ? auth::Fences() : auth::decode<auth::Fences>(sync.fences);
  const auto has_roles = [](const ReplicatedLease& each) {
    return decode_role_ids(each.roles).has_value();
  };
  if (!fences || !std::ranges::all_of(sync.leases, has_roles))
    return tl::unexpected(errors::invalid_batch);
  const auth::Fences* own = policy_->fences();
  if (own != nullptr ? *own != *fences : !fences->empty()) write_fences(std::move(*fences));
  if (const auto dropped = drop_leases_except(sync.leases); !dropped) return dropped;
  for (const ReplicatedLease& each : sync.leases) {
    if (const auto kept = keep_lease(each.id, each.ttl_s); !kept) return kept;
  }
  if (state_.has_auth) count_leases(sync.leases);
  ASPEN_ASSERT(!changed());
  return add_to_lineage(view_, sync.lineage, batch_);
}

// The lease clock stands still, so a promotion finds every lease with its whole time to live.
Result<void> BatchBuilder::keep_lease(LeaseId id, std::int64_t ttl_s) {
  ASPEN_ASSERT(id != 0 && ttl_s >= 0);
  const auto known = lease(id);
  if (!known) return tl::unexpected(known.error());
  if (ttl_s == 0) ttl_s = *known ? (*known)->ttl_s : unread_ttl_s;
  const std::uint64_t ttl_ms = static_cast<std::uint64_t>(ttl_s) * layout::ms_per_second;
  const layout::Lease whole{ttl_s, state_.lease_clock_ms + ttl_ms};
  if (*known != whole) set_lease(id, *known, whole);
  return {};
}

// A lease that has keys stays: their deletes have not been replayed yet, or it is newer than
// `kept`.
Result<void> BatchBuilder::drop_leases_except(const std::vector<ReplicatedLease>& kept) {
  ASPEN_ASSERT(leases_.empty());
  std::vector<LeaseId> ids;
  ids.reserve(kept.size());
  for (const ReplicatedLease& each : kept) ids.push_back(each.id);
  std::ranges::sort(ids);
  for (const LeaseEnds::End& end : ends_.all()) {
    if (std::ranges::binary_search(ids, end.id)) continue;
    const layout::RowRange range = layout::attached_rows(end.id);
    const auto keys = view_.iterator(range.lower, range.upper);
    keys->seek(range.lower);
    if (keys->valid()) continue;
    const auto known = keys->status().and_then([&] { return lease(end.id); });
    if (!known) return tl::unexpected(known.error());
    ASPEN_ASSERT(known->has_value());
    set_lease(end.id, *known, std::nullopt);
  }
  return {};
}

void BatchBuilder::count_leases(const std::vector<ReplicatedLease>& all) {
  ASPEN_ASSERT(state_.has_auth);
  for (const auto& [id, change] : leases_) {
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
  for (const auth::Role* role : policy_->roles()) {
    auth::Usage used = usage_of(role->id);
    if (used.leases == counts[role->id]) continue;
    used.leases = counts[role->id];
    usage_[role->id] = used;
  }
}

}  // namespace aspen::kv
