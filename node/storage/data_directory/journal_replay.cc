#include "node/storage/data_directory/journal_replay.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/kv/auth_state.h"
#include "node/kv/fence_history.h"
#include "node/kv/layout.h"
#include "node/kv/lease_ends.h"
#include "node/kv/read_state.h"
#include "node/kv/replication.h"

namespace aspen::data_directory {
namespace {

using JournalKind = kv::JournalEntry::Kind;

Result<auth::Fences> fences_of(const kv::JournalEntry& entry) {
  return entry.fences.empty() ? auth::Fences() : auth::decode<auth::Fences>(entry.fences);
}

}  // namespace

Result<JournalReplay> JournalReplay::open(StateStore& store, ClusterId cluster) {
  const auto state = kv::read_state(store);
  if (!state) return tl::unexpected(state.error());
  const auto record = state->standby ? kv::read_replication(store) : Replication{{{cluster}}};
  if (!record) return tl::unexpected(record.error());
  auto fences = state->has_fences ? kv::read_fences(store) : auth::Fences();
  if (!fences) return tl::unexpected(fences.error());
  const auto users = kv::read_auth(store);
  if (!users) return tl::unexpected(users.error());
  JournalReplay replay(store);
  replay.snapshot_revision_ = state->revision;
  replay.writer_ = cluster;
  replay.on_standby_ = is_standby(state->role());
  replay.timeline_ = record->timelines.size();
  replay.position_ = {state->applied.index.value + 1, state->revision};
  replay.policy_ = *users->policy;
  replay.fences_ = std::move(*fences);
  return replay;
}

// One command may have several entries.
bool JournalReplay::is_new(ClusterId writer, const kv::JournalEntry& entry) const {
  if (entry.revision != position_.revision) return entry.revision > position_.revision;
  if (writer == writer_) return entry.index >= position_.index;
  return entry.timeline + (entry.kind == JournalKind::replicated ? 0 : 1) > timeline_;
}

Result<void> JournalReplay::take(const snapshot::ChangesHead& head, const Target& target) {
  auto entries = kv::decode_journal(head.journal.entries);
  if (!entries) return tl::unexpected(entries.error());
  const ClusterId writer = head.cluster;
  // A successor was a standby up to the entry of its promotion.
  if (writer != writer_ && head.journal.complete && head.last > position_.revision)
    on_standby_ = true;
  for (kv::JournalEntry& entry : *entries) {
    if (!is_new(writer, entry)) continue;
    const bool later = target.timeline > 0 && entry.timeline > target.timeline &&
                       entry.revision == target.revision && !entry.completes(target.timeline);
    if (!later &&
        std::pair(entry.revision, entry.unix_ms) <= std::pair(target.revision, target.until_ms)) {
      writer_ = writer;
      if (auto applied = apply(entry); !applied) return applied;
      continue;
    }
    if (entry.empty() && entry.policy_base == 0) continue;  // only the role changed
    if (!later && entry.revision == target.revision &&
        entry.earliest_ms < target.until_ms - kv::Journal::precision_ms)
      in_outage_ = true;
    if (entry.kind != JournalKind::checkpoint || entry.gap_from > target.revision) break;
    auto fences = fences_of(entry);
    if (!fences) return tl::unexpected(fences.error());
    // No key has changed in the gap yet, so the fences before it hold.
    const bool unchanged = target.revision <= std::max(entry.gap_from, snapshot_revision_);
    gap_end_ = unchanged ? fences_ : std::move(*fences);
    break;
  }
  return {};
}

void JournalReplay::take(auth::Update policy) {
  if (policy.settings.version() <= policy_.settings().version()) return;
  policy_ = auth::Policy().with(std::move(policy));
  lacks_users_ = false;
}

Result<void> JournalReplay::apply(kv::JournalEntry& entry) {
  position_ = {entry.index, entry.revision};
  timeline_ = entry.timeline;
  if (entry.is_whole() || entry.on_standby) on_standby_ = entry.on_standby;
  if (entry.is_whole()) {
    leases_.clear();
    has_all_leases_ = true;
    gap_end_.reset();
  }
  for (kv::ReplicatedLease& each : entry.leases) {
    Lease& lease = leases_[each.id] = {each.ttl_s};
    if (entry.kind != JournalKind::replicated) lease.roles = std::move(each.roles);
  }
  if (entry.has_fences) {
    auto fences = fences_of(entry);
    if (!fences) return tl::unexpected(fences.error());
    fences_ = std::move(*fences);
  }
  lacks_users_ = lacks_users_ || (entry.policy.empty() && entry.policy_base != 0);
  return entry.policy.empty() ? Result<void>() : apply_policy(entry);
}

Result<void> JournalReplay::apply_policy(kv::JournalEntry& entry) {
  auto update = auth::decode<auth::Update>(entry.policy);
  if (!update) return tl::unexpected(update.error());
  // A failover may have lost newer versions.
  if (entry.kind == JournalKind::promotion) policy_ = {};
  if (entry.policy_base == 0) {
    take(std::move(*update));
    lacks_users_ = false;
  } else if (entry.policy_base == policy_.settings().version()) {
    update->deleted_users = std::move(entry.deleted_users);
    update->deleted_roles = std::move(entry.deleted_roles);
    policy_ = policy_.with(std::move(*update));
  } else if (entry.policy_base > policy_.settings().version()) {
    lacks_users_ = true;
  }
  return {};
}

bool JournalReplay::has_roles_of(kv::LeaseId id) const {
  const auto found = leases_.find(id);
  return found != leases_.end() && found->second.roles.has_value();
}

// A lease that has keys stays: a later change log may have no journal.
Result<void> JournalReplay::write_leases(kv::State& state, StateBatch& batch) {
  const auto stored = has_all_leases_ ? kv::LeaseEnds::read(*store_) : kv::LeaseEnds();
  if (!stored) return tl::unexpected(stored.error());
  for (const kv::LeaseEnds::End& each : stored->all()) leases_.try_emplace(each.id);
  for (const auto& [id, lease] : leases_) {
    if (lease.ttl_s > 0) {
      state.lease_clock_ms = std::max<std::uint64_t>(state.lease_clock_ms, 1);
      const auto ttl_ms = static_cast<std::uint64_t>(lease.ttl_s) * kv::layout::ms_per_second;
      batch.put(kv::layout::lease_row(id),
                kv::layout::encode(kv::layout::Lease{lease.ttl_s, state.lease_clock_ms + ttl_ms}));
    } else {
      const kv::layout::RowRange range = kv::layout::attached_rows(id);
      const auto keys = store_->iterator(range.lower, range.upper);
      keys->seek(range.lower);
      if (keys->valid()) continue;
      if (auto read = keys->status(); !read) return read;
      batch.erase(kv::layout::lease_row(id));
    }
    if (lease.ttl_s == 0 || lease.roles == "") {
      batch.erase(kv::lease_roles_row(id));
    } else if (lease.roles) {
      batch.put(kv::lease_roles_row(id), *lease.roles);
    }
  }
  return {};
}

Result<void> JournalReplay::finish(const std::string& later_fences) {
  auto state = kv::read_state(*store_);
  if (!state) return tl::unexpected(state.error());
  state->revision = std::max(state->revision, position_.revision);
  if (gap_end_) {
    // Safety: any prefix that was restored during the gap may be incomplete.
    std::vector<kv::KeyValue> written;
    for (const auth::PrefixFloor& each : gap_end_->floors) written.emplace_back().key = each.prefix;
    fences_ = kv::fences_at(*gap_end_, fences_, state->revision, written);
  }
  const auth::Fences later = auth::decode<auth::Fences>(later_fences).value_or(auth::Fences());
  lacks_fences_ = !later_fences.empty() && later != fences_;
  for (auth::Fence fence : later.fences) {
    const bool begun = later.floor_of({fence.prefix, {}}) < state->revision;
    fence.frozen_at = 0;
    if (begun && fence.state == auth::Fence::State::restoring)
      ASPEN_MAYBE(fences_.set(fence, state->revision).has_value());
  }
  StateBatch batch;
  if (auto written = write_leases(*state, batch); !written) return written;
  state->has_fences = !fences_.empty();
  state->has_fences ? batch.put(kv::layout::fences_row, auth::encode(fences_))
                    : batch.erase(kv::layout::fences_row);
  batch.put(kv::layout::state_row, kv::layout::encode(*state));
  return store_->write(batch);
}

}  // namespace aspen::data_directory
