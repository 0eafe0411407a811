// The commands that change a cluster's role, and those that replay its source on a standby.
#include <algorithm>
#include <memory>
#include <utility>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/base/limits.h"
#include "node/kv/batch_builder.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/read_state.h"
#include "node/kv/replication.h"

namespace aspen::kv {

void BatchBuilder::write_replication(Replication record) {
  ASPEN_ASSERT(state_.standby.has_value());
  if (policy_->replication() != nullptr && *policy_->replication() == record) return;
  batch_.put(layout::replication_row, auth::encode(record));
  rights_ = {};  // they point into the policy
  policy_ = std::make_shared<auth::Policy>(policy_->with_replication(std::move(record)));
}

Result<void> BatchBuilder::check_empty() {
  ASPEN_ASSERT(leases_.empty());
  const auto first =
      range({.key = prefix_start(""), .range_end = prefix_end(""), .limit = 1, .keys_only = true});
  if (!first) return tl::unexpected(first.error());
  if (!first->kvs.empty() || ends_.size() > 0) return tl::unexpected(errors::not_empty);
  return {};
}

Result<ReplicationResponse> BatchBuilder::change_role(const RoleRequest& request) {
  using enum RoleRequest::Action;
  ReplicationStatus next = status_of(state_, *policy_, request.self);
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
  ASPEN_ASSERT(!changed());
  return ReplicationResponse{state_.revision};
}

Result<ReplicationResponse> BatchBuilder::replay(const ReplayRequest& request) {
  ASPEN_ASSERT(overlay_.empty());
  const Result<bool> is_next = check_step(state_, *policy_, request.step);
  if (!is_next) return tl::unexpected(is_next.error());
  if (!*is_next) return ReplicationResponse{state_.revision};
  memory_bytes_ += request.data.size();
  if (request.more) {
    batch_.put(layout::staged_row(request.part), request.data);
  } else {
    const Result<void> applied = assemble(request).and_then(
        [this](ReplicationBatch&& batch) { return replay_batch(std::move(batch)); });
    if (!applied) return tl::unexpected(applied.error());
  }
  ASPEN_ASSERT(!changed());
  ++state_.standby->sequence;
  return ReplicationResponse{state_.revision};
}

Result<ReplicationBatch> BatchBuilder::assemble(const ReplayRequest& last) {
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

Result<void> BatchBuilder::replay_batch(ReplicationBatch&& batch) {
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

Result<void> BatchBuilder::replay_changes(ReplicationBatch& batch) {
  ASPEN_ASSERT(batch.after == state_.revision);
  if (!continues(batch.source.timelines, policy_->replication()->timelines, state_.revision))
    return tl::unexpected(errors::diverged);
  // A sync reads the keys of leases from the view.
  if (!batch.erase.key.empty() || (batch.sync.present && !batch.changes.empty()))
    return tl::unexpected(errors::invalid_batch);
  Result<void> done = replay_policy(batch);
  if (done && batch.sync.present) done = replay_sync(batch.sync);
  for (const ReplicatedLease& each : batch.leases) {
    if (done) done = keep_lease(each.id, each.ttl_s);
  }
  for (auto first = batch.changes.begin(); done && first != batch.changes.end();) {
    const auto end = std::ranges::upper_bound(first, batch.changes.end(), first->mod_revision, {},
                                              &KeyValue::mod_revision);
    done = replay_revision({std::exchange(first, end), end});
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

// The source has checked quotas and limits. A large delete that comes key by key takes a little
// more memory here than a command may.
Result<void> BatchBuilder::replay_revision(std::span<KeyValue> changes) {
  const Revision before = std::exchange(state_.revision, changes.front().mod_revision - 1);
  ASPEN_ASSERT(before <= state_.revision);
  const std::size_t operations = batch_.size();
  begin_revision(2 * limits::change_bytes_max);
  Result<void> done;
  for (KeyValue& change : changes) {
    if (done) done = replay_change(change);
  }
  ASPEN_ASSERT(changed() || !done);
  sub_ = 0;
  state_.revision = done ? next_revision() : before;
  if (!done) {
    overlay_.roll_back();
    batch_.truncate(operations);
    return done;
  }
  book_charges();
  memory_bytes_ += changes_.taken();
  return {};
}

Result<void> BatchBuilder::replay_change(KeyValue& change) {
  ASPEN_ASSERT(change.mod_revision == next_revision());
  const auto known = before(change.key);
  if (!known) return tl::unexpected(known.error());
  // The key need not exist: the history may omit a put that the same revision deletes.
  if (change.version == 0)
    return write_tombstone(change.key, known->live ? known->meta : layout::Meta());
  const layout::Meta meta{known->live ? known->meta.create : change.mod_revision,
                          change.mod_revision, known->live ? known->meta.version + 1 : 1,
                          change.lease};
  if (meta.create != change.create_revision || meta.version != change.version)
    return tl::unexpected(errors::diverged);
  if (const auto kept = change.lease == 0 ? Result<void>() : keep_lease(change.lease, 0); !kept)
    return kept;
  ASPEN_ASSERT(meta.version > 0);
  return write_version(change.key, *known, meta, Bytes::adopt(std::move(change.value)));
}

void BatchBuilder::note_source(const ReplicationBatch& batch) {
  const SourceState& source = batch.source;
  Replication record = *policy_->replication();
  const std::size_t known = record.timelines.size();
  ASPEN_ASSERT(known <= source.timelines.size());
  for (const Timeline& each : std::span(source.timelines).subspan(known)) {
    if (each.after > state_.revision) break;
    record.timelines.push_back(each);
  }
  if (record.timelines.size() > known || batch.through > batch.after) record.nonce = 0;
  const bool same = record.timelines == source.timelines && state_.revision == source.revision &&
                    policy_->settings().version() == source.policy_version;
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
Result<void> BatchBuilder::begin_copy(const ReplicationBatch& batch) {
  if (batch.policy.empty()) return tl::unexpected(errors::invalid_batch);
  if (const auto replaced = replay_policy(batch); !replaced) return replaced;
  for (const char table : copied_tables)
    batch_.erase_range(std::string(1, table), std::string(1, static_cast<char>(table + 1)));
  state_.cleaned_revision = state_.compact_revision;
  state_.large_deletes = 0;
  state_.standby->role = ClusterRole::copying;
  state_.standby->source_revision = batch.source.revision;
  const Replication& record = *policy_->replication();
  ASPEN_ASSERT(record.session != 0);
  write_replication({batch.source.timelines, 0, record.session, record.source});
  return {};
}

Result<void> BatchBuilder::end_copy(const ReplicationBatch& batch) {
  ASPEN_ASSERT(state_.role() == ClusterRole::copying);
  const Result<State> copied = parse_state(batch.state_row);
  const Revision former = state_.revision;
  const bool later = copied && (former == revision_initial || copied->revision > former);
  if (!later || copied->erasing || copied->revision != batch.through || !batch.sync.present ||
      batch.source.timelines != policy_->replication()->timelines)
    return tl::unexpected(errors::invalid_batch);
  for (const auth::Role* role : policy_->roles()) {
    const auto counted = recount(auth::Role{role->name, role->id}, role->limits);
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

}  // namespace aspen::kv
