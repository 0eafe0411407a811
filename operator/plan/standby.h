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

// Whether the cluster is being created with a source. Its status then says `Copying` before it has
// members, so that it is demoted whatever they come to hold. `has_data`: it has adopted volumes.
[[nodiscard]] bool starts_as_standby(const api::Cluster& cluster, bool has_data);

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
