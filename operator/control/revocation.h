// Pods that the operator of 0.5.0 created do not mount the revocation list, so a revocation takes
// effect only once they have restarted, which a pause or a sick member may hold up for any time.
//
// Invariant: an AspenClient does not disappear while such a pod accepts its certificate. A
// finalizer holds it, and depends on nothing but the pods, the index and whether authentication is
// enforced.
#pragma once

#include "operator/api/aspen_cluster.h"
#include "operator/control/cluster_api.h"

namespace aspen::control {

inline constexpr const char* revocation_finalizer = "aspen.io/revocation";

// Whether a member would give a revoked certificate all permissions. `cluster` is null if it is
// absent: its pods may have been orphaned.
[[nodiscard]] bool accepts_revoked(const ClusterApi& api, const api::Cluster* cluster);

// Adds or removes the finalizer. A client that is being deleted cannot gain it.
[[nodiscard]] ApiResult<void> set_revocation_finalizer(ClusterApi& api, const Json& client,
                                                       bool wanted);

}  // namespace aspen::control
