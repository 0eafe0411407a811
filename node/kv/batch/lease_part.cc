#include "node/kv/batch/lease_part.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/errors.h"

namespace aspen::kv {
namespace {

// Of a lease that ended before its time to live was read. The deletes of its keys follow.
constexpr std::int64_t unread_ttl_s = 60;
// What a renewal takes in a batch.
constexpr std::size_t renewal_bytes = 256;

layout::Lease lasting(std::int64_t ttl_s, std::uint64_t now_ms) {
  ASPEN_ASSERT(ttl_s > 0 && ttl_s <= limits::lease_seconds_max);
  return {ttl_s, now_ms + static_cast<std::uint64_t>(ttl_s) * layout::ms_per_second};
}

}  // namespace

Result<LeaseGrantResponse> LeasePart::grant(const LeaseGrantRequest& request) {
  const auto known = lease(request.id);
  if (!known) return tl::unexpected(known.error());
  if (*known) return tl::unexpected(errors::lease_exists);
  auto roles = quotas_.charge_lease(request.id);
  if (!roles) return tl::unexpected(roles.error());
  set_lease(request.id, std::nullopt, lasting(request.ttl_s, state_.lease_clock_ms));
  noted_.leases.back().roles = std::move(*roles);
  return LeaseGrantResponse{state_.revision, request.id, request.ttl_s};
}

Result<std::optional<layout::Lease>> LeasePart::lease(LeaseId id) const {
  const auto changed = changes_.find(id);
  if (changed != changes_.end()) return changed->second.now;
  const auto row = view_.get(layout::lease_row(id));
  if (!row) return tl::unexpected(row.error());
  if (!*row) return std::optional<layout::Lease>();
  const auto lease = layout::decode_lease(**row);
  if (!lease) return tl::unexpected(lease.error());
  return std::optional<layout::Lease>(*lease);
}

void LeasePart::set_lease(LeaseId id, std::optional<layout::Lease> before,
                          std::optional<layout::Lease> now) {
  const auto [at, first] = changes_.try_emplace(id, LeaseChange{before, now});
  if (!first) at->second.now = now;
  if (!before || !now || before->ttl_s != now->ttl_s)
    noted_.leases.push_back({id, now ? now->ttl_s : 0});
  ASPEN_ASSERT(at->second.now == now);
}

Result<void> LeasePart::check_lease(LeaseId id) const {
  if (id == 0) return {};
  const auto known = lease(id);
  if (!known) return tl::unexpected(known.error());
  if (!*known || (*known)->ends_ms <= state_.lease_clock_ms) {
    return tl::unexpected(errors::lease_not_found);
  }
  return {};
}

void LeasePart::extend(LeaseId id, const layout::Lease& known) {
  set_lease(id, known, lasting(known.ttl_s, state_.lease_clock_ms));
}

Result<void> LeasePart::restart_lease(LeaseId id) {
  const auto known = lease(id);
  if (!known) return tl::unexpected(known.error());
  ASPEN_ASSERT(known->has_value());
  extend(id, **known);
  memory_bytes_ += renewal_bytes;
  return {};
}

// It looks at the leases that end first, so that the command stays short.
Result<void> LeasePart::restart_leases_of(const std::string& prefix) {
  constexpr std::size_t leases_max = 100'000;
  ASPEN_ASSERT(changes_.empty());
  const auto rows = view_.iterator("a", "b");
  std::size_t seen = 0;
  for (const LeaseEnds::End& end : ends_.all()) {
    if (++seen > leases_max) break;
    const std::string first = layout::attached_row(end.id, prefix);
    rows->seek(first);
    if (!rows->valid() && !rows->status()) return rows->status();
    if (end.ends_ms == 0 || !rows->valid() || !rows->key().starts_with(first)) continue;
    if (auto kept = restart_lease(end.id); !kept) return kept;
  }
  return {};
}

void LeasePart::attach(std::string_view key, LeaseId former, LeaseId lease) {
  if (former == lease) return;
  if (former != 0) batch_.erase(layout::attached_row(former, key));
  if (lease != 0) batch_.put(layout::attached_row(lease, key), {});
}

// The lease clock stands still, so a promotion finds every lease with its whole time to live.
Result<void> LeasePart::keep_lease(LeaseId id, std::int64_t ttl_s) {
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
Result<void> LeasePart::drop_leases_except(const std::vector<ReplicatedLease>& kept) {
  ASPEN_ASSERT(changes_.empty());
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

void LeasePart::write_lease_rows() {
  for (const auto& [id, change] : changes_) {
    if (change.now) {
      batch_.put(layout::lease_row(id), layout::encode(*change.now));
    } else {
      batch_.erase(layout::lease_row(id));
    }
  }
}

}  // namespace aspen::kv
