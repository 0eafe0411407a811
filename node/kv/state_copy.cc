#include "node/kv/state_copy.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/read_state.h"
#include "node/kv/reading.h"

namespace aspen::kv {
namespace {

constexpr std::size_t batch_bytes_wanted = 4 * 1024 * 1024;
constexpr std::uint64_t lease_clock_ms = 1;  // 0 would say that there never was a lease

constexpr Error impossible{Code::corrupt, "the changes do not form a valid revision history"};

}  // namespace

StateCopy::StateCopy(StateStore& store, const Floor& floor) : store_(store) {
  ASPEN_ASSERT(floor.cleaned <= floor.compacted);
  state_.compact_revision = floor.compacted;
  state_.cleaned_revision = floor.cleaned;
  state_.clean_next_revision = std::max<Revision>(floor.cleaned, 0);
}

Result<StateCopy> StateCopy::behind(StateStore& store) {
  auto state = read_state(store);
  if (!state) return tl::unexpected(state.error());
  if (state->erasing) return tl::unexpected(impossible);
  return StateCopy(store, *std::move(state));
}

Result<void> StateCopy::add_lease(LeaseId id, std::int64_t ttl_s) {
  if (id == 0) return tl::unexpected(impossible);
  const std::int64_t lasts_s = std::clamp<std::int64_t>(ttl_s, 1, limits::lease_seconds_max);
  const std::uint64_t lasts_ms = static_cast<std::uint64_t>(lasts_s) * layout::ms_per_second;
  state_.lease_clock_ms = std::max(state_.lease_clock_ms, lease_clock_ms);
  batch_.put(layout::lease_row(id),
             layout::encode(layout::Lease{lasts_s, state_.lease_clock_ms + lasts_ms}));
  leases_.insert(id);
  return {};
}

Result<bool> StateCopy::has_lease(LeaseId id) const {
  if (leases_.contains(id)) return true;
  const auto row = store_.get(layout::lease_row(id));
  if (!row) return tl::unexpected(row.error());
  return row->has_value();
}

Result<StateCopy::Newest> StateCopy::newest(const std::string& key, Revision revision) const {
  ASPEN_ASSERT(revision >= last_.revision);
  const auto known = waiting_.find(key);
  if (known != waiting_.end()) return known->second;
  const auto row = store_.get(layout::key_row(key));
  if (!row) return tl::unexpected(row.error());
  if (*row) {
    const auto meta = layout::decode_meta(**row);
    if (!meta) return tl::unexpected(meta.error());
    return Newest{true, *meta};
  }
  if (revision > last_.revision) return Newest{};
  const auto tombstone = store_.get(layout::version_row(key, revision));
  if (!tombstone) return tl::unexpected(tombstone.error());
  return Newest{false, {.mod = *tombstone ? revision : 0}};
}

// Searches the stored changes of the revision: this is rare, and a revision may be too large to be
// indexed in memory.
Result<void> StateCopy::supersede(std::string_view key) {
  ASPEN_ASSERT(last_.revision > 0);
  if (const auto written = write(); !written) return written;
  const layout::RowRange range = layout::change_rows({last_.revision, 0});
  const auto rows = store_.iterator(range.lower, range.upper);
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    auto change = layout::decode_change(rows->value());
    if (!change) return tl::unexpected(change.error());
    if (change->key != key || change->superseded) continue;
    change->superseded = true;
    ASPEN_ASSERT(batch_.empty());
    batch_.put(rows->key(), layout::encode(*change));
    if (change->tombstone) return {};
    const auto id = layout::id_of_change_row(rows->key());
    if (!id) return tl::unexpected(id.error());
    const auto version = store_.get(layout::version_row(key, last_.revision));
    if (!version) return tl::unexpected(version.error());
    if (!*version) return tl::unexpected(impossible);
    batch_.put(layout::superseded_row(*id), **version);
    return {};
  }
  return rows->status();  // a compacted revision has no change rows
}

Result<void> StateCopy::add(const Change& change) {
  const Revision revision = change.id.revision;
  const bool later = std::tie(last_.revision, last_.sub) < std::tie(revision, change.id.sub);
  const std::string key(change.key);
  if (!later || revision <= 0 || key.empty()) return tl::unexpected(impossible);
  layout::Meta meta = change.tombstone ? layout::Meta{} : change.meta;
  meta.mod = revision;
  const bool sound = meta.create > 0 && meta.create <= revision && meta.version > 0;
  if (!change.tombstone && !sound) return tl::unexpected(impossible);
  if (meta.lease != 0) named_.insert(meta.lease);
  ASPEN_ASSERT(change.tombstone || meta.version > 0);
  const auto former = newest(key, revision);
  if (!former) return tl::unexpected(former.error());
  const bool again = former->meta.mod == revision;
  if (again) {
    if (const auto marked = supersede(key); !marked) return marked;
  }
  const Revision previous = former->live && !again ? former->meta.mod : 0;
  const LeaseId former_lease = former->meta.lease;
  if (former_lease != 0) batch_.erase(layout::attached_row(former_lease, key));
  if (change.tombstone) {
    batch_.erase(layout::key_row(key));
    batch_.put(layout::version_row(key, revision), layout::encode_tombstone());
  } else {
    batch_.put(layout::key_row(key), layout::encode(meta));
    batch_.put(layout::version_row(key, revision), layout::encode_version(meta, change.value));
    if (meta.lease != 0) batch_.put(layout::attached_row(meta.lease, key), {});
  }
  if (revision >= state_.cleaned_revision) {
    const layout::Change row{change.tombstone, false, previous, key};
    batch_.put(layout::change_row(change.id), layout::encode(row));
  }
  waiting_[key] = {!change.tombstone, meta};
  last_ = change.id;
  ASPEN_ASSERT(last_.revision > 0);
  return batch_.size_bytes() < batch_bytes_wanted ? Result<void>() : write();
}

Result<void> StateCopy::write() {
  if (batch_.empty()) return {};
  const auto written = store_.write(batch_);
  batch_.clear();
  waiting_.clear();
  return written;
}

Result<bool> StateCopy::detach_some(LeaseId id) {
  ASPEN_ASSERT(id != 0);
  ASPEN_ASSERT(waiting_.empty());
  const Reading reading(store_, {last_.revision});
  const layout::RowRange range = layout::attached_rows(id);
  const auto rows = store_.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  for (; rows->valid() && batch_.size_bytes() < batch_bytes_wanted; rows->next()) {
    const std::string key(layout::key_of_attached_row(rows->key()));
    const auto pair = reading.find(key);
    if (!pair) return tl::unexpected(pair.error());
    if (!*pair) return tl::unexpected(impossible);
    const auto value = reading.value(key, **pair);
    if (!value) return tl::unexpected(value.error());
    layout::Meta meta = (*pair)->meta;
    meta.lease = 0;
    batch_.erase(rows->key());
    batch_.put(layout::key_row(key), layout::encode(meta));
    batch_.put(layout::version_row(key, meta.mod), layout::encode_version(meta, *value));
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  return !batch_.empty();
}

Result<void> StateCopy::detach_from_missing_leases() {
  if (const auto written = write(); !written) return written;
  ASPEN_ASSERT(!named_.contains(0));
  for (const LeaseId id : named_) {
    const auto exists = has_lease(id);
    if (!exists) return tl::unexpected(exists.error());
    while (!*exists) {
      const auto detached = detach_some(id);
      if (!detached) return tl::unexpected(detached.error());
      if (!*detached) break;
      if (const auto written = write(); !written) return written;
    }
  }
  return {};
}

Result<void> StateCopy::finish() {
  if (const auto detached = detach_from_missing_leases(); !detached) return detached;
  // After a compaction of the newest revisions none of them may be left.
  state_.revision = std::max({last_.revision, state_.compact_revision, revision_initial});
  ASPEN_ASSERT(state_.cleaned_revision <= state_.compact_revision);
  batch_.put(layout::state_row, layout::encode(state_));
  if (const auto written = write(); !written) return written;
  return store_.flush();
}

Result<void> StateCopy::finish(const AppliedConfig& config) {
  ASPEN_ASSERT(config.id.index.value > 0);
  state_.applied = config.id;
  if (const auto replaced = replace_config(store_, config); !replaced) return replaced;
  return finish();
}

}  // namespace aspen::kv
