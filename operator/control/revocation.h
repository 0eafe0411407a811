// Whether a revocation would reach a cluster's members. If not, the AspenClients whose access only
// the revocation list can end say so in their status, and the chart's admission policy refuses
// their deletion: a withdrawal takes effect, or fails.
#pragma once

#include <string>

#include "operator/api/aspen_cluster.h"
#include "operator/control/cluster_api.h"

namespace aspen::control {

// Why the members cannot load a new revocation list, with the remedy; empty: they can.
[[nodiscard]] std::string revocation_obstacle(const ClusterApi& api, const api::Cluster& cluster);

}  // namespace aspen::control
