// Whom the operator asks for a change of a cluster's users or role. Thread: any.
#pragma once

#include <optional>

#include "operator/api/aspen_cluster.h"
#include "operator/control/kube.h"
#include "operator/port/node_control.h"

namespace aspen::control {

// The leader first, and members that are not ready last. Nothing: the cluster uses TLS, and has no
// client certificate yet.
[[nodiscard]] std::optional<NodeTargets> member_targets(const Caches& caches,
                                                        const api::Cluster& cluster);

}  // namespace aspen::control
