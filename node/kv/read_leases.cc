#include <algorithm>
#include <vector>

#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/kv/auth_state.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/kv/lease_ends.h"
#include "node/kv/reading.h"
#include "node/kv/snapshot.h"

namespace aspen::kv {
namespace {

Result<std::vector<std::string>> attached_keys(const StateView& view, LeaseId id,
                                               ByteBudget budget) {
  const layout::RowRange range = layout::attached_rows(id);
  const auto rows = view.iterator(range.lower, range.upper);
  std::vector<std::string> keys;
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    keys.emplace_back(layout::key_of_attached_row(rows->key()));
    if (!budget.take(sizeof(std::string) + keys.back().size())) {
      return tl::unexpected(errors::response_too_large);
    }
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  return keys;
}

}  // namespace

Result<LeaseView> Snapshot::lease(LeaseId id, std::uint64_t now_ms, bool with_keys) const {
  LeaseView lease;
  lease.id = id;
  const auto row = view_->get(layout::lease_row(id));
  if (!row) return tl::unexpected(row.error());
  if (!*row) return lease;
  const auto found = layout::decode_lease(**row);
  if (!found) return tl::unexpected(found.error());
  const std::uint64_t clock_ms =
      std::max(state_.role() == ClusterRole::primary ? now_ms : 0, state_.lease_clock_ms);
  if (found->ends_ms <= clock_ms) return lease;  // only its removal is left
  if (found->outlasts_ttl(clock_ms)) return tl::unexpected(errors::lease_outlasts);
  lease.left_s = static_cast<std::int64_t>((found->ends_ms - clock_ms) / layout::ms_per_second);
  lease.granted_s = found->ttl_s;
  ASPEN_ASSERT(lease.granted_s > 0);
  ASPEN_ASSERT(lease.left_s <= lease.granted_s);
  if (!with_keys) return lease;
  auto keys = attached_keys(*view_, id, ByteBudget(response_bytes_max_));
  if (!keys) return tl::unexpected(keys.error());
  lease.keys = std::move(*keys);
  return lease;
}

Result<LeaseList> Snapshot::leases() const {
  const auto ends = LeaseEnds::read(*view_);
  if (!ends) return tl::unexpected(ends.error());
  LeaseList list;
  list.ids.reserve(ends->size());
  for (const LeaseEnds::End& end : ends->all()) {
    if (end.ends_ms > state_.lease_clock_ms) list.ids.push_back(end.id);
  }
  return list;
}

Result<void> Snapshot::permit_lease_reads(const auth::Rights& rights,
                                          std::span<const LeaseId> ids) const {
  for (const LeaseId id : ids) {
    const Result<bool> covered = covers_lease(rights, auth::Mode::read, {*view_, id});
    if (!covered) return tl::unexpected(covered.error());
    if (!*covered) return tl::unexpected(auth::errors::permission_denied);
  }
  return {};
}

}  // namespace aspen::kv
