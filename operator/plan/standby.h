// spec.standby to a change of the cluster's role, and to the Deployment that follows its source.
//
// Safety: the members hold the role, and the specification only asks for steps that name their
// timeline or token. So removing a field or applying an old manifest changes no role, and nothing
// here promotes a cluster unasked.
#pragma once

#include <optional>
#include <string>

#include "operator/api/node_report.h"
#include "operator/plan/client_pod.h"

namespace aspen::plan {

// Whether the cluster is a standby, or may be one and has not been asked yet.
[[nodiscard]] bool may_be_standby(const api::Cluster& cluster);

// The role of a cluster that is initialized without data.
[[nodiscard]] ClusterRole initial_role(const api::Cluster& cluster);
// For a primary whose backup location records the promotion of another cluster. It names the
// timeline, so that a message from before a later promotion of this cluster does not match.
[[nodiscard]] std::string demotion_advice(const api::Cluster& cluster);
// Whether status.backup gives that advice, and it still applies.
[[nodiscard]] bool is_superseded(const api::Cluster& cluster);
// Its follower fails, or has not caught up for minutes. status.standby.message says why.
[[nodiscard]] bool is_stalled_standby(const api::Cluster& cluster);

// Whether spec.standby.demote names the timeline of this primary.
[[nodiscard]] bool is_demotion_due(const api::Cluster& cluster, const api::RoleReport& report);
[[nodiscard]] std::optional<api::RoleChange> role_change(const api::Cluster& cluster,
                                                         const api::RoleReport& report);
// Its message says what in the specification has no effect, or is missing.
[[nodiscard]] api::StandbyStatus standby_status(const api::Cluster& cluster,
                                                const api::RoleReport& report);

[[nodiscard]] std::string follower_name(const api::Cluster& cluster);
// Runs `aspenctl standby follow`. Precondition: spec.standby.source.
[[nodiscard]] api::Json follower_deployment(const api::Cluster& cluster, const Defaults& defaults);
// An error of that command in the resource's field names.
[[nodiscard]] std::string follower_error(std::string message);

}  // namespace aspen::plan
