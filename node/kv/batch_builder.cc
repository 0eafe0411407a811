#include "node/kv/batch_builder.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/command_table.h"
#include "node/kv/errors.h"
#include "node/kv/replication.h"

namespace aspen::kv {

bool BatchBuilder::must_start_a_batch(const Request& request) const {
  if (batch_.size() == 0 && leases_.changes().empty()) return false;
  return reads_stored_rows(request) ||
         (fences_.all() != nullptr && std::holds_alternative<LeaseRenewRequest>(request));
}

Result<Response> BatchBuilder::execute(const Command& command) {
  const Request& request = command.request;
  ASPEN_ASSERT(!must_start_a_batch(request));
  ASPEN_ASSERT(!keys_.changed());
  if (const auto allowed = access_.authorize(command, keys_.overlay()); !allowed)
    return tl::unexpected(allowed.error());
  if (const auto open = check_role(state_.role(), request); !open)
    return tl::unexpected(open.error());
  if (const auto open = check_fences(fences_.all().get(), request, access_.rights()); !open)
    return tl::unexpected(open.error());
  if (const auto* revoke = std::get_if<LeaseRevokeRequest>(&request)) {
    if (const auto open = fences_.check_revoke(revoke->id); !open)
      return tl::unexpected(open.error());
  }
  const CommandTraits traits = traits_of(request);
  // The lease clock stands still in other roles, so that no lease ends.
  if (traits.uses_lease_clock && state_.role() == ClusterRole::primary) {
    // Never 0: that says that there never was a lease.
    state_.lease_clock_ms =
        std::max({state_.lease_clock_ms, command.header.time_ms, std::uint64_t{1}});
  }
  const auto no_space = [](const Alarm& each) { return each.kind == AlarmKind::no_space; };
  const bool refused = std::ranges::any_of(state_.alarms, no_space) &&
                       !std::holds_alternative<RangeRequest>(request) && !traits.frees_space;
  if (refused) return tl::unexpected(errors::no_space);
  // These take several revisions, or skip some, and see to that themselves.
  const bool own_revisions = std::holds_alternative<LeaseClockRequest>(request) ||
                             std::holds_alternative<ReplayRequest>(request);
  const ClusterRole role = state_.role();
  const Revision revision = state_.revision;
  const std::size_t former_timeline = timeline();
  Result<Response> response = own_revisions ? apply_request(*this, request) : execute_one(request);
  if (state_.role() != role && state_.role() == ClusterRole::demoted)
    add_to_journal({JournalEntry::Kind::demotion}, revision);
  // An empty entry shows a restore where the previous timeline ends in a standby's change logs.
  if (is_standby(state_.role()) && (!is_standby(role) || timeline() > former_timeline))
    add_to_journal({}, revision);
  add_to_journal();
  return response;
}

std::size_t BatchBuilder::timeline() const noexcept {
  return replay_.record() != nullptr ? replay_.record()->timelines.size() : 1;
}

void BatchBuilder::add_to_journal() {
  if (!noted_.empty()) add_to_journal(std::exchange(noted_, {}), state_.revision);
}

void BatchBuilder::add_to_journal(JournalEntry entry, Revision revision) {
  entry.on_standby = is_standby(state_.role());
  if (entry.on_standby) entry.kind = JournalEntry::Kind::replicated;
  entry.revision = revision;
  entry.timeline = timeline();
  entry.index = state_.applied.index.value + 1;
  journal_.push_back(std::move(entry));
}

// Takes no revision.
Result<AuthResponse> BatchBuilder::change_auth(const AuthRequest& request) {
  const auth::Change& change = request.change;
  Result<auth::Update> update = access_.policy()->plan(change);
  if (!update) return tl::unexpected(update.error());
  if (update->settings == access_.policy()->settings()) return AuthResponse{state_.revision};
  ASPEN_ASSERT(update->settings.version() > access_.policy()->settings().version());
  if (change.kind == auth::Change::Kind::set_limits) {
    ASPEN_ASSERT(keys_.overlay().empty() || !change.limits.has_quota());
    const auto counted = quotas_.recount(*access_.policy()->role(change.role), change.limits);
    if (!counted) return tl::unexpected(counted.error());
  }
  for (const std::string& name : update->deleted_roles)
    quotas_.forget(access_.policy()->role(name)->id);
  update->settings.changed_at = state_.revision;
  write_rows(*update, batch_);
  noted_.set_policy(*update, access_.policy()->settings().version());
  access_.replace(access_.policy()->with(std::move(*update)));
  state_.has_auth = true;
  ASPEN_ASSERT(access_.policy()->settings().in_use());
  return AuthResponse{state_.revision};
}

Result<LeaseRenewResponse> BatchBuilder::renew(const LeaseRenewRequest& request) {
  ASPEN_ASSERT(fences_.all() == nullptr || keys_.overlay().empty());
  LeaseRenewResponse response{state_.revision, {}};
  response.ttls_s.reserve(request.ids.size());
  for (const LeaseId id : request.ids) {
    const auto known = leases_.lease(id);
    if (!known) return tl::unexpected(known.error());
    const Result<bool> allowed = access_.may_write_lease(id, keys_.overlay());
    if (!allowed) return tl::unexpected(allowed.error());
    if (!*allowed) {
      response.ttls_s.push_back(LeaseRenewResponse::denied);
      continue;
    }
    // The holder of a lease that has moved must learn that it renews in vain.
    const Result<bool> moved = fences_.has_moved(id);
    if (!moved) return tl::unexpected(moved.error());
    const bool lives = *known && (*known)->ends_ms > state_.lease_clock_ms && !*moved;
    response.ttls_s.push_back(lives ? (*known)->ttl_s : 0);
    if (lives) leases_.extend(id, **known);
  }
  ASPEN_ASSERT(response.ttls_s.size() == request.ids.size());
  return response;
}

// Each lease ends in a revision of its own.
Result<LeaseClockResponse> BatchBuilder::end_leases() {
  ASPEN_ASSERT(leases_.changes().empty());
  LeaseClockResponse response;
  for (const LeaseEnds::End& end : leases_.ends().all()) {
    const bool full = static_cast<std::size_t>(response.ended) >= limits::lease_ends_max ||
                      memory_bytes_ >= limits::apply_batch_bytes_max;
    if (end.ends_ms > state_.lease_clock_ms || full) break;
    // Nobody can renew the leases of a prefix that is being restored.
    const Result<const auth::Fence*> fence =
        end.ends_ms == 0 ? nullptr : fences_.fence_of_lease(end.id, auth::Fence::State::restoring);
    if (!fence) return tl::unexpected(fence.error());
    if (*fence != nullptr) {
      if (const auto kept = leases_.restart_lease(end.id); !kept)
        return tl::unexpected(kept.error());
      continue;
    }
    const auto ended = execute_one(LeaseRevokeRequest{end.id});
    if (!ended) return tl::unexpected(ended.error());
    add_to_journal();
    ++response.ended;
  }
  ASPEN_ASSERT(!keys_.changed());
  response.revision = state_.revision;
  return response;
}

void BatchBuilder::finish() {
  keys_.write_key_rows();
  leases_.write_lease_rows();
  write_rows(quotas_.changes(), batch_);
  batch_.put(layout::state_row, layout::encode(state_));
}

Result<Response> BatchBuilder::execute_one(const Request& request) {
  const std::size_t operations = batch_.size();
  const State state_before = state_;
  keys_.begin_revision(limits::change_bytes_max);
  auto response = apply_request(*this, request);
  if (response && quotas_.charged()) {
    // A restore may exceed a quota on its way to a state that fits.
    const auto fits = std::holds_alternative<FencedTxnRequest>(request) ? Result<void>()
                                                                        : quotas_.check_charges();
    if (fits) quotas_.book_charges();
    if (!fits) response = tl::unexpected(fits.error());
  }
  if (!response) {
    keys_.roll_back();
    ASPEN_ASSERT(state_ == state_before);
    return response;
  }
  keys_.end_revision();
  ASPEN_ASSERT(state_.revision >= state_before.revision);
  ASPEN_ASSERT(batch_.size() > operations || state_.revision == state_before.revision);
  return response;
}

}  // namespace aspen::kv
