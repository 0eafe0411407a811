#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/batch_builder.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"

// Leases: the lease clock moves with the commands that concern them, and decides alone what has
// ended. A lease whose time is over takes no keys and no renewal; it is removed, with its keys, by
// the leader's next LeaseClockRequest.
namespace aspen::kv {
namespace {

// One revision of a lease's end. A lease with more keys loses them in several: whoever attaches so
// many to one lease wants them gone rather than kept until all fit.
constexpr std::size_t end_bytes_max = limits::change_bytes_max / 2;
// What a renewal takes in a batch.
constexpr std::size_t renewal_bytes = 256;

layout::Lease lasting(std::int64_t ttl_s, std::uint64_t now_ms) {
  ASPEN_ASSERT(ttl_s > 0 && ttl_s <= limits::lease_seconds_max);
  return {ttl_s, now_ms + static_cast<std::uint64_t>(ttl_s) * layout::ms_per_second};
}

}  // namespace

Result<std::optional<layout::Lease>> BatchBuilder::lease(LeaseId id) const {
  const auto changed = leases_.find(id);
  if (changed != leases_.end()) return changed->second.now;
  const auto row = view_.get(layout::lease_row(id));
  if (!row) return tl::unexpected(row.error());
  if (!*row) return std::optional<layout::Lease>();
  const auto lease = layout::decode_lease(**row);
  if (!lease) return tl::unexpected(lease.error());
  return std::optional<layout::Lease>(*lease);
}

void BatchBuilder::set_lease(LeaseId id, std::optional<layout::Lease> before,
                             std::optional<layout::Lease> now) {
  const auto [at, first] = leases_.try_emplace(id, LeaseChange{before, now});
  if (!first) at->second.now = now;
  ASPEN_ASSERT(at->second.now == now);
}

Result<void> BatchBuilder::check_lease(LeaseId id) const {
  if (id == 0) return {};
  const auto known = lease(id);
  if (!known) return tl::unexpected(known.error());
  if (!*known || (*known)->ends_ms <= state_.lease_clock_ms) {
    return tl::unexpected(errors::lease_not_found);
  }
  return {};
}

Result<void> BatchBuilder::restart_lease(LeaseId id) {
  const auto known = lease(id);
  if (!known) return tl::unexpected(known.error());
  ASPEN_ASSERT(known->has_value());
  set_lease(id, **known, lasting((*known)->ttl_s, state_.lease_clock_ms));
  memory_bytes_ += renewal_bytes;
  return {};
}

void BatchBuilder::attach(std::string_view key, LeaseId former, LeaseId lease) {
  if (former == lease) return;
  if (former != 0) batch_.erase(layout::attached_row(former, key));
  if (lease != 0) batch_.put(layout::attached_row(lease, key), {});
}

Result<LeaseGrantResponse> BatchBuilder::grant(const LeaseGrantRequest& request) {
  const auto known = lease(request.id);
  if (!known) return tl::unexpected(known.error());
  if (*known) return tl::unexpected(errors::lease_exists);
  if (const auto fits = charge_lease(request.id); !fits) return tl::unexpected(fits.error());
  set_lease(request.id, std::nullopt, lasting(request.ttl_s, state_.lease_clock_ms));
  return LeaseGrantResponse{state_.revision, request.id, request.ttl_s};
}

Result<LeaseRenewResponse> BatchBuilder::renew(const LeaseRenewRequest& request) {
  ASPEN_ASSERT(policy_->fences() == nullptr || overlay_.empty());
  LeaseRenewResponse response{state_.revision, {}};
  response.ttls_s.reserve(request.ids.size());
  for (const LeaseId id : request.ids) {
    const auto known = lease(id);
    if (!known) return tl::unexpected(known.error());
    const Result<bool> allowed = may_write_lease(id);
    if (!allowed) return tl::unexpected(allowed.error());
    if (!*allowed) {
      response.ttls_s.push_back(LeaseRenewResponse::denied);
      continue;
    }
    // The holder of a lease that has moved must learn that it renews in vain.
    const Result<bool> moved = has_moved(id);
    if (!moved) return tl::unexpected(moved.error());
    const bool lives = *known && (*known)->ends_ms > state_.lease_clock_ms && !*moved;
    response.ttls_s.push_back(lives ? (*known)->ttl_s : 0);
    if (lives) set_lease(id, **known, lasting((*known)->ttl_s, state_.lease_clock_ms));
  }
  ASPEN_ASSERT(response.ttls_s.size() == request.ids.size());
  return response;
}

// Its keys are those of the state store: the command began the batch (must_start_a_batch).
Result<LeaseRevokeResponse> BatchBuilder::revoke(const LeaseRevokeRequest& request) {
  const auto known = lease(request.id);
  if (!known) return tl::unexpected(known.error());
  if (!*known) return tl::unexpected(errors::lease_not_found);
  ASPEN_ASSERT(overlay_.empty() || changes_.taken() == 0);
  const layout::RowRange range = layout::attached_rows(request.id);
  const auto rows = view_.iterator(range.lower, range.upper);
  bool all = true;
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    if (changes_.taken() >= end_bytes_max) {
      all = false;
      break;
    }
    const std::string key(layout::key_of_attached_row(rows->key()));
    const auto found = before(key);
    if (!found) return tl::unexpected(found.error());
    if (!found->live || found->meta.lease != request.id) {
      return fail(Code::corrupt, "state store: a lease lists a key that has a different lease ID");
    }
    const auto erased = write_tombstone(key, found->meta);
    if (!erased) return tl::unexpected(erased.error());
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  const std::optional<layout::Lease> rest =
      all ? std::nullopt : std::optional(layout::Lease{(*known)->ttl_s, 0});
  ASPEN_ASSERT(all || changed());
  if (const auto refunded = all ? refund_lease(request.id) : Result<void>(); !refunded) {
    return tl::unexpected(refunded.error());
  }
  set_lease(request.id, **known, rest);
  return LeaseRevokeResponse{revision_seen()};
}

// Each lease ends in a revision of its own.
Result<LeaseClockResponse> BatchBuilder::end_leases() {
  ASPEN_ASSERT(leases_.empty());
  LeaseClockResponse response;
  for (const LeaseEnds::End& end : ends_.all()) {
    const bool full = static_cast<std::size_t>(response.ended) >= limits::lease_ends_max ||
                      memory_bytes_ >= limits::apply_batch_bytes_max;
    if (end.ends_ms > state_.lease_clock_ms || full) break;
    // Nobody can renew the leases of a prefix that is being restored.
    const Result<bool> waits =
        end.ends_ms == 0 ? false : has_fenced_key(end.id, auth::Fence::State::restoring);
    if (!waits) return tl::unexpected(waits.error());
    if (*waits) {
      if (const auto kept = restart_lease(end.id); !kept) return tl::unexpected(kept.error());
      continue;
    }
    const auto ended = execute_one(LeaseRevokeRequest{end.id});
    if (!ended) return tl::unexpected(ended.error());
    ++response.ended;
  }
  ASPEN_ASSERT(!changed());
  response.revision = state_.revision;
  return response;
}

}  // namespace aspen::kv
