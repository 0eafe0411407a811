// A cluster that is asked to sleep: its pods end in good order, and everything else stays.
#include "node/base/assert.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

constexpr const char* hibernating = "Hibernate";
constexpr std::int64_t order_seconds = 30;  // then pods end in whatever order

Decision falling_asleep(const char* stage, std::string message) {
  return under_way(hibernating, stage, "", std::move(message));
}

// The first pod ends last, so it is to lead; and a change of the members comes to its end.
Ruling prepare(const View& view) {
  ASPEN_ASSERT(view.spec().hibernated);
  const auto since = view.under_way(hibernating, "");
  const bool late = since && view.facts().now - *since >= order_seconds;
  if (view.leader() == nullptr || late) return std::nullopt;
  if (!view.at_rest()) {
    return falling_asleep("ChangingVoters", "Waiting for a membership change to finish");
  }
  const api::ReportedMember* const first = view.member_of(0);
  const bool able = first != nullptr && first->voter && view.caught_up(first->node_id);
  if (!able || view.leader()->node_id == first->node_id) return std::nullopt;
  Decision decision =
      falling_asleep("HandingOver", first->name + " becomes the leader and stops last");
  decision.step = TransferLeadership{first->node_id, first->name};
  return decision;
}

}  // namespace

Ruling hibernate(const View& view) {
  if (!view.spec().hibernated) return std::nullopt;
  if (view.asleep()) return Decision{.again_seconds = 60};
  const auto& workload = view.facts().workload;
  for (const auto& [ordinal, pod] : view.facts().pods) {
    // Its data would go with the pod: the volume is exchanged first, as ever.
    if (view.volume_leaves(ordinal)) return std::nullopt;
  }
  if (!workload)
    return falling_asleep("WaitingForPods", "Waiting for pods without a StatefulSet to stop");
  ASPEN_ASSERT(workload->replicas >= 0);
  if (workload->replicas > 1) {
    if (Ruling first = prepare(view)) return first;
    Decision decision = falling_asleep("EndingPods", "Stopping all pods except the first");
    decision.step = view.scaled(1);
    return decision;
  }
  for (const auto& [ordinal, pod] : view.facts().pods) {
    // One whose Node does not answer never does.
    if (ordinal == 0 || view.lasts(hibernating, "")) continue;
    return falling_asleep("WaitingForPods", pod.name + " is stopping");
  }
  Decision decision = falling_asleep("EndingPods", "Stopping the last pod");
  if (workload->replicas > 0) decision.step = view.scaled(0);
  ASPEN_ASSERT(!view.asleep());
  return decision;
}

}  // namespace aspen::plan
