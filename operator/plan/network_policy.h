// The NetworkPolicy of a cluster's members, from spec.networkPolicy. It restricts ingress only.
#pragma once

#include "operator/plan/pods.h"

namespace aspen::plan {

// Precondition: spec.network_policy.
[[nodiscard]] api::Json network_policy(const api::Cluster& cluster, const Defaults& defaults);

}  // namespace aspen::plan
