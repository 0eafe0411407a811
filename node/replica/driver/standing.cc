#include "node/replica/driver/standing.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/driver/standing_facts.h"
#include "node/replica/state/freshness.h"

namespace aspen::replica {

namespace {

// A replica that is further behind than this is not ready.
constexpr std::uint64_t ready_lag_entries_max = 5'000;
constexpr const char* no_leader = "no leader is known";

Standing not_ready(NodePhase phase, std::string reason) {
  ASPEN_ASSERT(!reason.empty());
  return {phase, false, std::move(reason), {}};
}

// Why the state is not what the cluster has; empty: it is, or nearly.
std::string lag_of(const StandingFacts& facts) {
  const StandingFacts::Replica& replica = *facts.replica;
  const std::uint64_t entries =
      distance(replica.applied, std::max(replica.applied, replica.committed));
  const bool old = replica.age.has_value() && *replica.age > Freshness::age_max;
  const bool near = replica.age.has_value() && !old && entries <= ready_lag_entries_max;
  if (near && facts.serving.serves(RequestClass::status_read)) return {};
  if (facts.snapshot) return progress_text(*facts.snapshot);
  std::string text = "the leader has not confirmed its commit index";
  if (entries > 0) {
    text =
        "the state has not caught up with the cluster: " + std::to_string(replica.applied.value) +
        " of " + std::to_string(replica.committed.value) + " entries are applied";
  } else if (old) {
    text += " for " + std::to_string(*replica.age / std::chrono::seconds(1)) + " s";
  }
  const std::string& space = facts.space_warning.empty() ? facts.full_disk : facts.space_warning;
  const std::string& cause =
      facts.no_room_for_snapshot.empty() ? space : facts.no_room_for_snapshot;
  return cause.empty() ? text : text + "; " + cause;
}

Standing standing_of_replica(const StandingFacts& facts) {
  const StandingFacts::Replica& replica = *facts.replica;
  const NodePhase phase = facts.draining ? NodePhase::draining : NodePhase::running;
  if (facts.serving.replaces_state) {
    const std::string step =
        facts.snapshot ? progress_text(*facts.snapshot) : facts.no_room_for_snapshot;
    return not_ready(phase,
                     "this member deleted its outdated state to make space for a snapshot from "
                     "another member" +
                         (step.empty() ? step : "; " + step));
  }
  if (!facts.damage.empty()) {
    const std::string& no_room = facts.no_room_for_snapshot;
    return not_ready(phase,
                     "the state of this member is damaged (alarm CORRUPT) and is being replaced by "
                     "a snapshot from another member: " +
                         (no_room.empty() ? facts.damage : no_room) +
                         (facts.snapshot ? "; " + progress_text(*facts.snapshot) : ""));
  }
  if (facts.draining) return not_ready(phase, "the node is drained");
  if (facts.serving.corrupt) {
    return not_ready(phase,
                     "this member's data differs from the other members' data (alarm CORRUPT): "
                     "replace its disk, or disarm the alarm if the data is intact");
  }
  if (!facts.serving.has_leader) {
    const std::string& why = replica.no_leader;
    return not_ready(phase, why.empty() ? no_leader : std::string(no_leader) + ": " + why);
  }
  std::string lag = lag_of(facts);
  const bool ready = lag.empty();
  return {phase, ready, std::move(lag), {}};
}

}  // namespace

Standing standing_of(const StandingFacts& facts) {
  if (facts.removed) {
    return not_ready(
        NodePhase::removed,
        "this member was removed from the cluster: to add the node again, restart it first");
  }
  // Who leads or follows has its identity: then those who refuse it are wrong.
  const bool has_leader = facts.serving.has_leader;
  if (!facts.doubt.empty() && !has_leader) {
    return not_ready(NodePhase::identity_lost, facts.doubt);
  }
  if (!facts.initialised) {
    if (!facts.waiting.empty()) return not_ready(NodePhase::uninitialised, facts.waiting);
    return not_ready(
        NodePhase::uninitialised,
        "uninitialised: if this node was a member, check that --data-dir is its data "
        "directory and is mounted; if it has no cluster yet, run aspenctl cluster init");
  }
  if (!facts.replica) {
    return not_ready(NodePhase::starting, facts.waits_for_room
                                              ? "no disk space for the log: " + facts.full_disk
                                              : "the node is starting: the log is being read");
  }
  Standing standing = standing_of_replica(facts);
  standing.current = has_leader && lag_of(facts).empty();
  standing.snapshot = facts.snapshot;
  standing.warning = facts.space_warning;
  standing.space_affects_member = facts.space_affects_member;
  ASPEN_ASSERT(standing.ready == standing.reason.empty());
  return standing;
}

std::vector<std::string> errors_of(const Standing& standing) {
  std::vector<std::string> errors;
  if (standing.phase == NodePhase::uninitialised) return errors;
  if (standing.reason.starts_with(no_leader)) errors.emplace_back("etcdserver: no leader");
  if (!standing.reason.empty() && standing.reason != no_leader) errors.push_back(standing.reason);
  // etcd's tools take a member with errors for unhealthy.
  if (standing.space_affects_member && !standing.warning.empty())
    errors.push_back(standing.warning);
  return errors;
}

}  // namespace aspen::replica
