#include "node/kv/batch/replay_part.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/history/ancestry.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/lineage.h"
#include "node/kv/pull.h"
#include "node/kv/read_state.h"
#include "node/kv/replication.h"

namespace aspen::kv {
namespace {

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

Result<ReplicationResponse> ReplayPart::change_role(const RoleRequest& request) {
  using enum RoleRequest::Action;
  ReplicationStatus next = status_of(state_, *access_.policy(), record_.get(), request.self);
  const Result<bool> changes = check_role_change(next, request);
  if (!changes) return tl::unexpected(changes.error());
  if (!*changes) return ReplicationResponse{state_.revision};
  if (next.standby.role == ClusterRole::primary) {
    const Result<void> allowed = request.action == follow ? check_empty() : Result<void>();
    if (!allowed) return tl::unexpected(allowed.error());
    const ClusterRole role = request.action == follow ? ClusterRole::copying : ClusterRole::demoted;
    next.standby = {role, 0, state_.revision, request.unix_ms};
  }
  if (request.action == follow) {
    next.standby.sequence = 0;
    next.record.session = request.nonce;
    next.record.source = request.source;
  } else if (request.action == demote) {
    next.record.nonce = request.nonce;
  } else {
    if (const auto noted = note_promotion(request.unix_ms); !noted)
      return tl::unexpected(noted.error());
    const std::uint64_t nonce = request.action == promote ? request.token.nonce : 0;
    next.record.timelines.push_back({request.self, state_.revision, nonce});
    next = {.record = {std::move(next.record.timelines)}};
  }
  // Clients know revisions of the lost primary: their watches must be told `compacted`.
  if (request.action == fail_over) raise_floor(state_, state_.revision += request.revision_bump);
  ASPEN_ASSERT(state_.lease_clock_ms > 0);
  state_.standby = next.standby;
  erase_staged_parts(batch_);
  write_replication(std::move(next.record));
  ASPEN_ASSERT(!keys_.changed());
  return ReplicationResponse{state_.revision};
}

Result<ReplicationResponse> ReplayPart::replay(const ReplayRequest& request) {
  ASPEN_ASSERT(keys_.overlay().empty());
  const Result<bool> is_next = check_step(state_, record_.get(), request.step);
  if (!is_next) return tl::unexpected(is_next.error());
  if (!*is_next) return ReplicationResponse{state_.revision};
  rotates_key_ = request.rotates_key;
  memory_bytes_ += request.data.size();
  if (request.more) {
    batch_.put(layout::staged_row(request.part), request.data);
  } else {
    const Result<void> applied = assemble(request).and_then(
        [this](ReplicationBatch&& batch) { return replay_batch(std::move(batch)); });
    if (!applied) return tl::unexpected(applied.error());
  }
  ASPEN_ASSERT(!keys_.changed());
  ++state_.standby->sequence;
  return ReplicationResponse{state_.revision};
}

// A restore that comes from the former primary's change logs needs the whole state.
Result<void> ReplayPart::note_promotion(std::int64_t unix_ms) {
  ASPEN_ASSERT(leases_.changes().empty());
  return read_checkpoint(view_, state_).map([&](JournalEntry&& all) {
    noted_ = std::move(all);
    noted_.kind = JournalEntry::Kind::promotion;
    noted_.gap_from = state_.revision;
    noted_.unix_ms = unix_ms;
  });
}

void ReplayPart::write_replication(Replication record) {
  ASPEN_ASSERT(state_.standby.has_value());
  if (record_ != nullptr && *record_ == record) return;
  batch_.put(layout::replication_row, auth::encode(record));
  record_ = std::make_shared<Replication>(std::move(record));
}

Result<void> ReplayPart::check_empty() {
  ASPEN_ASSERT(leases_.changes().empty());
  const auto first = keys_.range(
      {.key = prefix_start(""), .range_end = prefix_end(""), .limit = 1, .keys_only = true});
  if (!first) return tl::unexpected(first.error());
  if (!first->kvs.empty() || leases_.ends().size() > 0) return tl::unexpected(errors::not_empty);
  return {};
}

Result<ReplicationBatch> ReplayPart::assemble(const ReplayRequest& last) {
  ASPEN_ASSERT(!last.more && last.part < replay_parts_max);
  if (last.part == 0) return decode_batch(last.data);
  std::string text;
  for (std::uint32_t part = 0; part < last.part; ++part) {
    const auto row = view_.get_once(layout::staged_row(part));
    if (!row) return tl::unexpected(row.error());
    if (!*row) return tl::unexpected(errors::invalid_batch);
    text += **row;
    batch_.erase(layout::staged_row(part));
  }
  return decode_batch(text += last.data);
}

Result<void> ReplayPart::replay_batch(ReplicationBatch&& batch) {
  using enum ReplicationBatch::Kind;
  ASPEN_ASSERT(state_.role() != ClusterRole::primary);
  if (batch.after != state_.revision) return tl::unexpected(errors::diverged);
  if (batch.kind == begin_copy) return this->begin_copy(batch);
  if ((batch.kind == changes) == (state_.role() == ClusterRole::copying))
    return tl::unexpected(errors::invalid_batch);
  if (batch.kind == changes) return replay_changes(batch);
  if (batch.kind == end_copy) return this->end_copy(batch);
  ASPEN_ASSERT(batch.kind == copy_rows);
  for (const CopiedRow& row : batch.rows) batch_.put(row.key, row.value);
  return {};
}

Result<void> ReplayPart::replay_changes(ReplicationBatch& batch) {
  ASPEN_ASSERT(batch.after == state_.revision);
  if (!history::continues(batch.source.timelines, record_->timelines, state_.revision))
    return tl::unexpected(errors::diverged);
  // A sync reads the keys of leases from the view.
  if (!batch.erase.key.empty() || (batch.sync.present && !batch.changes.empty()))
    return tl::unexpected(errors::invalid_batch);
  Result<void> done = replay_policy(batch);
  if (done && batch.sync.present) done = replay_sync(batch.sync);
  for (const ReplicatedLease& each : batch.leases) {
    if (done) done = leases_.keep_lease(each.id, each.ttl_s);
  }
  for (auto first = batch.changes.begin(); done && first != batch.changes.end();) {
    const auto end = std::ranges::upper_bound(first, batch.changes.end(), first->mod_revision, {},
                                              &KeyValue::mod_revision);
    done = keys_.replay_revision({std::exchange(first, end), end});
  }
  if (!done) return done;
  ASPEN_ASSERT(state_.revision <= batch.through);
  state_.revision = batch.through;
  // Not into this batch: its events would lose their previous values.
  const Revision floor =
      std::min(batch.source.compact_revision,
               batch.changes.empty() ? batch.through : batch.changes.front().mod_revision - 1);
  if (floor > state_.compact_revision) raise_floor(state_, floor);
  note_source(batch);
  return {};
}

void ReplayPart::note_source(const ReplicationBatch& batch) {
  const SourceState& source = batch.source;
  Replication record = *record_;
  const std::size_t known = record.timelines.size();
  ASPEN_ASSERT(known <= source.timelines.size());
  for (const Timeline& each : std::span(source.timelines).subspan(known)) {
    if (each.after > state_.revision) break;
    record.timelines.push_back(each);
  }
  if (record.timelines.size() > known || batch.through > batch.after) record.nonce = 0;
  const bool same = record.timelines == source.timelines && state_.revision == source.revision &&
                    access_.policy()->settings().version() == source.policy_version;
  if (batch.sync.present && same && source.nonce != 0) record.nonce = source.nonce;
  StandbyState& standby = *state_.standby;
  standby.role = ClusterRole::standby;
  standby.source_revision = std::max({standby.source_revision, source.revision, state_.revision});
  standby.synced_ms = std::max(standby.synced_ms, batch.synced_ms);
  ASPEN_ASSERT(standby.source_revision >= state_.revision);
  write_replication(std::move(record));
}

// The revision stays until the copy ends. Until then the rows contradict each other, and nothing
// reads or audits them.
Result<void> ReplayPart::begin_copy(const ReplicationBatch& batch) {
  if (batch.policy.empty()) return tl::unexpected(errors::invalid_batch);
  if (const auto replaced = replay_policy(batch); !replaced) return replaced;
  for (const char table : copied_tables)
    batch_.erase_range(std::string(1, table), std::string(1, static_cast<char>(table + 1)));
  state_.cleaned_revision = state_.compact_revision;
  state_.large_deletes = 0;
  state_.standby->role = ClusterRole::copying;
  state_.standby->source_revision = batch.source.revision;
  const Replication& record = *record_;
  ASPEN_ASSERT(record.session != 0);
  write_replication({batch.source.timelines, 0, record.session, record.source});
  return {};
}

Result<void> ReplayPart::end_copy(const ReplicationBatch& batch) {
  ASPEN_ASSERT(state_.role() == ClusterRole::copying);
  const Result<State> copied = parse_state(batch.state_row);
  const Revision former = state_.revision;
  const bool later = copied && (former == revision_initial || copied->revision > former);
  if (!later || copied->erasing || copied->revision != batch.through || !batch.sync.present ||
      batch.source.timelines != record_->timelines)
    return tl::unexpected(errors::invalid_batch);
  for (const auth::Role* role : access_.policy()->roles()) {
    const auto counted = quotas_.recount(auth::Role{role->name, role->id}, role->limits);
    if (!counted) return counted;
  }
  if (const auto synced = replay_sync(batch.sync); !synced) return synced;
  state_.revision = copied->revision;
  state_.compact_revision = copied->compact_revision;
  state_.cleaned_revision = copied->cleaned_revision;
  state_.clean_next_revision = copied->clean_next_revision;
  state_.clean_next_sub = copied->clean_next_sub;
  state_.large_deletes = copied->large_deletes;
  // Watches and caches know the former history, which may have been another one.
  const Revision floor = std::min(former + 2, state_.revision);
  if (former > revision_initial && floor > state_.compact_revision) raise_floor(state_, floor);
  ASPEN_ASSERT(state_.revision >= former);
  state_.standby->synced_ms = 0;
  note_source(batch);
  return {};
}

// Each cluster signs tokens with a key of its own. The command began the batch, so the view has
// all keys.
Result<void> ReplayPart::replay_policy(const ReplicationBatch& batch) {
  if (batch.policy.empty()) return {};
  Result<auth::Update> next = policy_of(batch);
  if (!next) return tl::unexpected(next.error());
  const bool copies = batch.kind == ReplicationBatch::Kind::begin_copy;
  const auth::PolicyPtr former = access_.policy();
  auth::Settings& settings = next->settings;
  if (!copies && settings.version() <= former->settings().version()) return {};
  const bool keeps_key = !copies && !rotates_key_ && former->enabled();
  settings.token_key = !settings.enabled ? ""
                       : keeps_key       ? former->settings().token_key
                                         : batch.token_key;
  erase_policy_rows(*former, batch_);
  if (copies) erase_lease_roles_rows(batch_);
  state_.has_auth = settings.in_use();
  if (state_.has_auth) write_rows(*next, batch_);
  if (!state_.has_auth) *next = {};  // as a restart would find it
  noted_.set_policy(*next, 0);
  access_.replace(auth::Policy().with(std::move(*next)));
  ASPEN_ASSERT(quotas_.changes().empty());
  for (const auth::Role* role : former->roles()) {
    const auth::Role* kept = access_.policy()->role(role->name);
    if (copies || kept == nullptr || kept->id != role->id) quotas_.forget(role->id);
  }
  ASPEN_ASSERT(record_ != nullptr);
  if (copies) return {};
  for (const auth::Role* role : access_.policy()->roles()) {
    const auth::Role* known = former->role(role->name);
    const bool same = known != nullptr && known->id == role->id;
    const auto counted =
        quotas_.recount(same ? *known : auth::Role{role->name, role->id}, role->limits);
    if (!counted) return counted;
  }
  return {};
}

Result<void> ReplayPart::replay_sync(const SyncState& sync) {
  ASPEN_ASSERT(sync.present && keys_.overlay().empty());
  auto fences = sync.fences.empty() ? auth::Fences() : auth::decode<auth::Fences>(sync.fences);
  const auto has_roles = [](const ReplicatedLease& each) {
    return decode_role_ids(each.roles).has_value();
  };
  if (!fences || !std::ranges::all_of(sync.leases, has_roles))
    return tl::unexpected(errors::invalid_batch);
  const auth::Fences* own = fences_.all().get();
  if (own != nullptr ? *own != *fences : !fences->empty()) fences_.write_fences(std::move(*fences));
  if (const auto dropped = leases_.drop_leases_except(sync.leases); !dropped) return dropped;
  for (const ReplicatedLease& each : sync.leases) {
    if (const auto kept = leases_.keep_lease(each.id, each.ttl_s); !kept) return kept;
  }
  if (state_.has_auth) quotas_.count_leases(sync.leases, leases_.changes());
  ASPEN_ASSERT(!keys_.changed());
  return add_to_lineage(view_, sync.lineage, batch_);
}

}  // namespace aspen::kv
