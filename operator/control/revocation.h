// Pods that the operator of 0.5.0 created do not mount the revocation list, so a revocation takes
// effect only once they have restarted, which a pause or a sick member may hold up for any time.
//
// Invariant: an AspenClient does not disappear while such a pod, running or yet to be created,
// accepts its certificate. It gets a finalizer that names the cluster, because its spec may name
// another one later. Only accepts_revoked() of the named cluster removes that finalizer.
#pragma once

#include <set>
#include <string>

#include "operator/api/aspen_cluster.h"
#include "operator/control/cluster_api.h"

namespace aspen::control {

// Whether a member would accept a revoked certificate. Authentication makes no difference, because
// it can be turned off without a restart. `cluster` is null if it is absent: its pods or its
// StatefulSet may have been orphaned.
[[nodiscard]] bool accepts_revoked(const ClusterApi& api, const api::Cluster* cluster);

// Whether there are members, and all have that plan::revocations_annotation.
[[nodiscard]] bool members_started_with(const ClusterApi& api, const std::string& mark);

// The clusters that the client's finalizers name, as NAMESPACE.revocation.aspen.io/NAME.
[[nodiscard]] std::set<NamespacedName> revocation_finalizers(const Json& client);
// Keeps other finalizers. A client that is being deleted cannot gain one.
[[nodiscard]] ApiResult<void> set_revocation_finalizers(ClusterApi& api, const Json& client,
                                                        const std::set<NamespacedName>& clusters);

}  // namespace aspen::control
