// The status of a cluster's resource, and the events that follow from it.
#pragma once

#include <cstdint>
#include <string>

#include "operator/api/aspen_cluster.h"
#include "operator/control/cluster_api.h"
#include "operator/control/cluster_events.h"
#include "operator/control/step_result.h"

namespace aspen::control {

// Over the version that the facts were seen with, so that neither a newer operator's word is
// overwritten nor that of a later cluster of the name. Where a condition that people care for
// turned, an event says so.
[[nodiscard]] StepResult<> write_status(ClusterApi& api, ClusterEvents& events,
                                        const api::Cluster& cluster, const api::Status& status);

// The last status, Degraded for this reason, and Unknown where it would have to be observed. `now`
// in Unix seconds.
[[nodiscard]] api::Status unobserved(api::Status status, const std::string& why, std::int64_t now);

}  // namespace aspen::control
