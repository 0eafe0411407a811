// Writes on a cluster's claims, CA and revocation list whether they are deleted with it, and
// whether they are protected: see plan/ownership.h. Kubernetes acts on that also while no operator
// runs.
#pragma once

#include <string>

#include "operator/api/aspen_cluster.h"
#include "operator/control/cluster_api.h"
#include "operator/control/step_result.h"

namespace aspen::control {

// Restarts nothing, and so is right for a paused cluster too.
[[nodiscard]] StepResult<> keep_data(ClusterApi& api, const api::Cluster& cluster);
// For a resource whose spec is invalid: it can be deleted like any other.
[[nodiscard]] StepResult<> keep_data_of_invalid(ClusterApi& api, Json resource);

// Whether the cluster may use this object, which it need not own: the CA's Secret or Certificate.
[[nodiscard]] bool is_kept_for(const Json& object, const api::Cluster& cluster);

}  // namespace aspen::control
