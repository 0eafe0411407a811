#include "node/kv/pull.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/auth_state.h"
#include "node/kv/history.h"
#include "node/kv/layout.h"
#include "node/kv/lineage.h"
#include "node/kv/read_state.h"
#include "node/kv/replication.h"

namespace aspen::kv {
namespace {

Result<SourceState> read_source(const StateView& view, const State& state, ClusterId self) {
  auto record = state.standby ? read_replication(view) : Replication{{{self}}};
  if (!record) return tl::unexpected(record.error());
  const auto settings = state.has_auth ? read_auth_settings(view) : auth::Settings();
  if (!settings) return tl::unexpected(settings.error());
  ASPEN_ASSERT(!record->timelines.empty());
  return SourceState{self,
                     state.role(),
                     state.revision,
                     state.compact_revision,
                     std::move(record->timelines),
                     record->nonce,
                     settings->version(),
                     history_after(state)};
}

// A large delete took all keys from its first to its last one.
Result<EraseRequest> erased_range(const StateView& view, const Event& first) {
  ASPEN_ASSERT(first.erased);
  const std::string end = layout::change_row({first.meta.mod + 1, 0});
  const auto rows = view.iterator(layout::change_row({first.meta.mod, 0}), end);
  rows->seek_for_prev(layout::change_row({first.meta.mod, UINT32_MAX}));
  if (!rows->valid() && !rows->status()) return tl::unexpected(rows->status().error());
  const auto keys = layout::decode_erased_keys(rows->valid() ? rows->value() : "");
  if (!keys) return tl::unexpected(keys.error());
  ASPEN_ASSERT(!keys->empty());
  return EraseRequest{std::string(first.key), std::string(keys->back().key) + '\0'};
}

// Sets `through` before the first revision that has a change.
Result<void> pass_skipped_revisions(const StateView& view, ReplicationBatch& batch) {
  ASPEN_ASSERT(batch.through == batch.after);
  const layout::RowRange range = layout::change_rows({batch.after + 1, 0});
  const auto rows = view.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  batch.through = batch.source.revision;
  if (!rows->valid()) return rows->status();
  return layout::id_of_change_row(rows->key()).map([&batch](const layout::ChangeId& id) {
    batch.through = std::min(batch.through, id.revision - 1);
  });
}

Result<void> read_changes(const StateView& view, std::size_t bytes_max, ReplicationBatch& batch) {
  ASPEN_ASSERT(batch.changes.empty());
  for (std::size_t bytes = 0; bytes < bytes_max && batch.through < batch.source.revision;) {
    const auto page =
        read_history(view, {batch.through + 1, batch.source.revision}, bytes_max - bytes);
    if (!page) return tl::unexpected(page.error());
    const auto events = events_of(*page);
    if (!events) return tl::unexpected(events.error());
    const bool large = !events->empty() && page->rows[0].key.starts_with('r') &&
                       layout::holds_erased_keys(page->rows[0].value);
    if (large && !batch.changes.empty()) break;
    if (large) {
      batch.through = events->front().meta.mod;
      return erased_range(view, events->front()).map([&](auto&& range) { batch.erase = range; });
    }
    for (const Event& event : *events) {
      const layout::Meta& meta = event.meta;
      batch.changes.push_back({std::string(event.key), meta.create, meta.mod, meta.version,
                               std::string(event.value), meta.lease});
    }
    ASPEN_ASSERT(page->last > batch.through);
    batch.through = page->last;
    bytes += page->rows.size_bytes();
  }
  return {};
}

Result<void> read_named_leases(const StateView& view, ReplicationBatch& batch) {
  std::set<LeaseId> named{0};
  for (const KeyValue& change : batch.changes) {
    if (!named.insert(change.lease).second) continue;
    const auto row = view.get(layout::lease_row(change.lease));
    if (!row) return tl::unexpected(row.error());
    const auto lease = *row ? layout::decode_lease(**row) : layout::Lease();
    if (!lease) return tl::unexpected(lease.error());
    batch.leases.push_back({change.lease, lease->ttl_s});
  }
  ASPEN_ASSERT(batch.leases.size() + 1 == named.size());
  return {};
}

Result<void> read_all_leases(const StateView& view, const State& state,
                             std::vector<ReplicatedLease>& leases) {
  ASPEN_ASSERT(leases.empty());
  const layout::RowRange range = layout::lease_rows();
  const auto rows = view.iterator(range.lower, range.upper);
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    const auto id = layout::id_of_lease_row(rows->key());
    if (!id) return tl::unexpected(id.error());
    const auto lease = layout::decode_lease(rows->value());
    if (!lease) return tl::unexpected(lease.error());
    const auto roles =
        state.has_auth ? view.get(lease_roles_row(*id)) : std::optional<std::string>();
    if (!roles) return tl::unexpected(roles.error());
    ASPEN_ASSERT(lease->ttl_s > 0);
    leases.push_back({*id, lease->ttl_s, roles->value_or("")});
  }
  return rows->status();
}

Result<void> read_sync(const StateView& view, const State& state, ReplicationBatch& batch) {
  SyncState& sync = batch.sync;
  ASPEN_ASSERT(!sync.present);
  sync.present = true;
  const auto fences = view.get(layout::fences_row);
  if (!fences) return tl::unexpected(fences.error());
  sync.fences = fences->value_or("");
  auto lineage = read_lineage(view);
  if (!lineage) return tl::unexpected(lineage.error());
  sync.lineage = std::move(*lineage);
  sync.lineage.push_back(batch.source.cluster);
  return read_all_leases(view, state, sync.leases);
}

}  // namespace

Revision history_after(const State& state) noexcept {
  const Revision intact = state.clean_next_revision + (state.clean_next_sub > 0 ? 1 : 0);
  return std::min(std::max(intact, state.cleaned_revision), state.compact_revision) - 1;
}

Result<ReplicationBatch> pull(const StateView& view, const PullRequest& request) {
  ASPEN_ASSERT(request.after > 0);
  const auto state = read_state(view);
  if (!state) return tl::unexpected(state.error());
  auto source = read_source(view, *state, request.self);
  if (!source) return tl::unexpected(source.error());
  ReplicationBatch batch{
      .source = std::move(*source), .after = request.after, .through = request.after};
  if (is_standby(state->role())) batch.synced_ms = state->standby->synced_ms;
  if (state->role() == ClusterRole::copying) return batch;
  Result<void> read;
  if (request.after < state->revision && request.after >= history_after(*state)) {
    read = request.bytes_max == 0
               ? pass_skipped_revisions(view, batch)
               : read_changes(view, std::min(request.bytes_max, pull_bytes_max), batch);
  }
  if (read) read = read_named_leases(view, batch);
  if (read && request.sync) read = read_sync(view, *state, batch);
  if (read && !request.sync && state->has_fences) {
    read = view.get(layout::fences_row).map([&batch](const auto& row) {
      batch.sync.fences = fences_checksum(row.value_or(""));
    });
  }
  if (!read) return tl::unexpected(read.error());
  ASPEN_ASSERT(batch.through >= batch.after);
  return batch;
}

Result<JournalEntry> read_checkpoint(const StateView& view, const State& state) {
  const auto fences = view.get(layout::fences_row);
  if (!fences) return tl::unexpected(fences.error());
  const auto users = state.has_auth ? read_auth(view) : AuthState();
  if (!users) return tl::unexpected(users.error());
  JournalEntry entry{.kind = JournalEntry::Kind::checkpoint,
                     .revision = state.revision,
                     .index = state.applied.index.value,
                     .has_fences = true,
                     .fences = fences->value_or("")};
  entry.set_policy(users->policy->dump(), 0);
  return read_all_leases(view, state, entry.leases).map([&entry] { return std::move(entry); });
}

Result<PullResponse> Snapshot::pull(const PullRequest& request) const {
  const auto batch = kv::pull(*view_, request);
  if (!batch) return tl::unexpected(batch.error());
  if (request.journal.index == 0 || (request.journal.complete && !request.sync))
    return PullResponse{encode(*batch), request.journal};
  ASPEN_ASSERT(request.journal.index == state_.applied.index.value);
  auto entry = read_checkpoint(*view_, state_);
  if (!entry) return tl::unexpected(entry.error());
  entry->timeline = batch->source.timelines.size();
  entry->on_standby = is_standby(state_.role());
  entry->gap_from = request.journal.complete ? state_.revision : request.journal_after.revision;
  return PullResponse{
      encode(*batch),
      {entry->index, true, state_.has_auth, request.journal.entries + encode(*entry)}};
}

}  // namespace aspen::kv
