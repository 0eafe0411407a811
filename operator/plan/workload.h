// What a pass decides before it plans a step: which objects it writes, and what the StatefulSet is
// to be like. The order is:
//
//   1. prepare_cluster()
//   2. claims.h and expansion.h, if writes_volumes()
//   3. prepare_replicas()
//   4. children.h, if writes_workload()
#pragma once

#include <optional>
#include <string>

#include "operator/plan/children.h"

namespace aspen::plan {

// Completes the cluster with what follows from its claims: the default compaction, and whether its
// data goes with it. Sets `facts.refused` for an invalid address range.
void prepare_cluster(Facts& facts);
// Whether claims are resized and probed for.
[[nodiscard]] bool writes_volumes(const Facts& facts);
// Sets spec.replicas to replicas_needed(). Precondition: the outgrown claims are marked.
void prepare_replicas(Facts& facts);
// Whether the StatefulSet and what its pods use are written.
[[nodiscard]] bool writes_workload(const Facts& facts);

// As many replicas as leave each pod that there is alone.
[[nodiscard]] int replicas_of_pods(const Facts& facts);
// Those of the StatefulSet, or of the next one. Only a step of the plan changes them.
[[nodiscard]] int present_replicas(const Facts& facts);
// Whether all pods exist, and have the present template.
[[nodiscard]] bool has_rolled(const Facts& facts);
// Whether the design is given up because its log files were sized for volumes that the cluster
// never got.
[[nodiscard]] bool drops_design(const Facts& facts);
[[nodiscard]] bool reconfigures(const Facts& facts, const PodDesign& next, const std::string& file);
// If `next` is refused, members are repaired and scaled with the last design that was accepted.
[[nodiscard]] bool falls_back(const PodDesign& next, const std::optional<PodDesign>& accepted);
// Safety: the policy may be all that guards the data, so no first pod starts without it.
[[nodiscard]] bool awaits_network_policy(const Facts& facts);
[[nodiscard]] Extent extent_of(const Facts& facts, const Defaults& defaults, int replicas);

// The size and class of a StatefulSet's new claims cannot be changed: for different ones another
// StatefulSet takes over its pods, which run on. The size of its claims; nothing: this one stays.
// Precondition: there is a StatefulSet.
[[nodiscard]] std::optional<std::string> workload_replacement(const Facts& facts);

// Keeps outgrown claims from being replaced, because the PodDisruptionBudget could not be written.
void await_budget(Facts& facts);

}  // namespace aspen::plan
