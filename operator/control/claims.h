// The volumes of a cluster's pods. The StatefulSet's controller makes their claims; what
// plan/claims.h and plan/expansion.h decide about them is observed and written here.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/control/cluster_api.h"
#include "operator/control/cluster_events.h"
#include "operator/control/step_result.h"
#include "operator/plan/expansion.h"

namespace aspen::control {

// Of a member's log, where that has a volume of its own.
[[nodiscard]] std::string log_claim_name(const api::Cluster& cluster, int ordinal);

// Of a member whose data goes, too: a node refuses to begin on a new disk with an old log. Only the
// claim that was seen is removed.
[[nodiscard]] StepResult<> remove_log_claim(ClusterApi& api, const plan::Facts& facts, int ordinal);

// None if they cannot be read.
[[nodiscard]] std::vector<Json> events_about(ClusterApi& api, const std::string& uid);

// On each claim: the origin and layout of its data, the Node that its pod ran on, and the labels
// and annotations of spec.storage.
[[nodiscard]] StepResult<> mark_claims(ClusterApi& api, const plan::Facts& facts);
// On the claims of these members that have no origin yet: that of spec.bootstrap.
[[nodiscard]] StepResult<> mark_origin(ClusterApi& api, const plan::Facts& facts,
                                       const std::vector<int>& ordinals);
// Undoes that for a migration that was given up before Init.
[[nodiscard]] StepResult<> clear_etcd_origin(ClusterApi& api, const plan::Facts& facts);

// Sets the requests that storage.size calls for. A refusal becomes a fact, and all else goes on.
// Possible obstacle: outdated, after all claims were tried.
[[nodiscard]] StepResult<> grow_claims(ClusterApi& api, ClusterEvents& events, plan::Facts& facts);
// Reads how far the expansions have come, and creates or deletes the probe claim.
void follow_volumes(ClusterApi& api, plan::Facts& facts, plan::ProbeRecord& record);
// Sets the requests of plan_auto_growth(). Returns its `needs_report`.
[[nodiscard]] bool grow_full_volumes(ClusterApi& api, ClusterEvents& events, plan::Facts& facts,
                                     std::map<int, std::string>& capacities);

}  // namespace aspen::control
