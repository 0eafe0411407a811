#include "node/kv/replication.h"

#include <algorithm>
#include <array>
#include <span>
#include <variant>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/kv/command_checks.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "node/kv/replication_batch.h"

namespace aspen::kv {
namespace {

Result<bool> check_promotion(const ReplicationStatus& status, const RoleRequest& request) {
  const Timelines& timelines = status.record.timelines;
  const DemotionToken& token = request.token;
  ASPEN_ASSERT(!timelines.empty());
  if (status.standby.role == ClusterRole::primary) {
    const Timeline started{request.self, token.revision, token.nonce};
    if (timelines.size() == token.timeline + 1 && timelines.back() == started) return false;
    return tl::unexpected(errors::is_primary);
  }
  // Its standby may have been promoted with the same token.
  if (token.cluster == request.self) return tl::unexpected(errors::own_token);
  if (status.standby.role == ClusterRole::copying) return tl::unexpected(errors::token_not_reached);
  ASPEN_ASSERT(status.revision >= revision_initial);
  if (token_of(status) == token) return true;
  const bool on_the_way =
      timelines.size() == token.timeline
          ? timelines.back().cluster == token.cluster && status.record.nonce == 0
          : timelines.size() < token.timeline;
  return tl::unexpected(on_the_way && status.revision <= token.revision ? errors::token_not_reached
                                                                        : errors::wrong_token);
}

Result<bool> check_failover(const ReplicationStatus& status, const RoleRequest& request) {
  ASPEN_ASSERT(request.revision_bump > 0 && request.revision_bump <= failover_bump_max);
  if (status.standby.role == ClusterRole::primary) return false;
  if (status.standby.role == ClusterRole::copying) return tl::unexpected(errors::is_copying);
  if (request.timeline != status.record.timelines.size())
    return tl::unexpected(errors::other_timeline);
  if (status.revision > raised_revision_max - request.revision_bump)
    return tl::unexpected(errors::invalid_role_change);
  return true;
}

}  // namespace

const char* name_of(RoleRequest::Action action) noexcept {
  constexpr std::array names{"follow", "demote", "promote", "failover"};
  const auto number = static_cast<std::size_t>(action);
  return number < names.size() ? names[number] : "unknown";
}

Error refusal_of(ClusterRole role) noexcept {
  ASPEN_ASSERT(role != ClusterRole::primary);
  if (role == ClusterRole::demoted) return errors::is_demoted;
  return role == ClusterRole::standby ? errors::is_standby : errors::is_copying;
}

Result<void> check_role(ClusterRole role, const Request& request) {
  const auto* fence = std::get_if<FenceRequest>(&request);
  if (role == ClusterRole::copying && fence != nullptr && claims_new_cluster(*fence)) return {};
  const bool passes = role == ClusterRole::primary ||
                      std::holds_alternative<AlarmRequest>(request) ||
                      std::holds_alternative<RoleRequest>(request) ||
                      std::holds_alternative<ReplayRequest>(request) ||
                      std::holds_alternative<ReplayEraseRequest>(request);
  return passes ? Result<void>() : tl::unexpected(refusal_of(role));
}

ReplicationStatus status_of(const State& state, const auth::Policy& policy,
                            const Replication* record, ClusterId self) {
  ASPEN_ASSERT(state.standby.has_value() == (record != nullptr));
  return {state.revision, state.compact_revision, state.standby.value_or(StandbyState()),
          record != nullptr ? *record : Replication{{{self}}}, policy.settings().version()};
}

std::optional<DemotionToken> token_of(const ReplicationStatus& status) {
  const Replication& record = status.record;
  ASPEN_ASSERT(!record.timelines.empty());
  if (record.nonce == 0) return std::nullopt;
  return DemotionToken{record.timelines.back().cluster, record.timelines.size(), status.revision,
                       record.nonce};
}

StandbyLag lag_of(const StandbyState& standby, Revision revision, WallTime now) {
  if (standby.role == ClusterRole::primary) return {};
  const std::int64_t behind_ms = now.ns / 1'000'000 - standby.synced_ms;
  return {std::max<Revision>(standby.source_revision - revision, 0),
          static_cast<double>(std::max<std::int64_t>(behind_ms, 0)) / 1000};
}

Result<bool> check_role_change(const ReplicationStatus& status, const RoleRequest& request) {
  const ClusterRole role = status.standby.role;
  const std::size_t timeline = status.record.timelines.size();
  ASPEN_ASSERT(timeline > 0);
  if (request.action == RoleRequest::Action::promote) return check_promotion(status, request);
  if (request.action == RoleRequest::Action::fail_over) return check_failover(status, request);
  if (request.timeline != timeline) return tl::unexpected(errors::other_timeline);
  if (request.action == RoleRequest::Action::demote) {
    if (is_standby(role)) return tl::unexpected(refusal_of(role));
    return role == ClusterRole::primary;
  }
  ASPEN_ASSERT(request.action == RoleRequest::Action::follow);
  // A promoted cluster may have no keys, and its former follower may be restarted.
  if (role == ClusterRole::primary && timeline > 1) return tl::unexpected(errors::not_empty);
  return status.record.session != request.nonce;
}

Result<bool> check_step(const State& state, const Replication* record, const ReplayStep& step) {
  if (state.role() == ClusterRole::primary) return tl::unexpected(errors::session_lost);
  ASPEN_ASSERT(record != nullptr);
  const std::uint64_t next = state.standby->sequence + 1;
  if (step.session == 0 || step.session != record->session || step.sequence > next)
    return tl::unexpected(errors::session_lost);
  return step.sequence == next;
}

Result<Replication> read_replication(const StateView& view) {
  const auto row = view.get(layout::replication_row);
  if (!row) return tl::unexpected(row.error());
  auto record = auth::decode<Replication>(row->value_or(""));
  if (!record)
    return fail(Code::corrupt, "state store: the replication row is missing or malformed");
  ASPEN_ASSERT(!record->timelines.empty());
  return record;
}

void erase_staged_parts(StateBatch& batch) {
  for (std::uint32_t part = 0; part < replay_parts_max; ++part)
    batch.erase(layout::staged_row(part));
}

Result<void> end_replication(StateStore& store) {
  Result<State> state = read_state(store);
  if (!state) return tl::unexpected(state.error());
  if (!state->standby) return {};
  ASPEN_ASSERT(state->role() != ClusterRole::copying);
  state->standby.reset();
  StateBatch batch;
  batch.erase(layout::replication_row);
  erase_staged_parts(batch);
  batch.put(layout::state_row, layout::encode(*state));
  return store.write(batch);
}

}  // namespace aspen::kv
