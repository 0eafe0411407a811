// Objects as the API server gives them, to the facts that the planner knows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/control/kube.h"
#include "operator/plan/facts.h"

namespace aspen::control {

[[nodiscard]] plan::Workload observe_workload(const Json& stateful_set);
[[nodiscard]] plan::Pod observe_pod(const Json& pod);
// Without what its volume knows.
[[nodiscard]] plan::Claim observe_claim(const Json& claim);
[[nodiscard]] plan::Host observe_host(const Json& node);
// Where a claim's volume is. What cannot be read is not taken for local.
void observe_volume(const Json& volume, plan::Claim& claim);

// What the newest of an object's events says of a refusal; empty: none does, or it was long ago.
[[nodiscard]] std::string newest_refusal(const std::vector<Json>& events, std::int64_t now);
// Unix seconds.
[[nodiscard]] std::optional<std::int64_t> created_at(const Json& object);

// Of its status; null if there is none of this type.
[[nodiscard]] const Json* condition_of(const Json& object, const std::string& type);
// Null if there is none, or it is not True.
[[nodiscard]] const Json* condition_that_holds(const Json& object, const char* type);

// Its controlling owner has this uid.
[[nodiscard]] bool is_controlled_by(const Json& object, const std::string& uid);
[[nodiscard]] bool has_controller(const Json& object);
// The operator made it, and it has lost its owner: by `--cascade=orphan`, or in a restore by
// Velero.
[[nodiscard]] bool is_orphan(const Json& object);
// One of its owners, controlling or not, has this uid.
[[nodiscard]] bool is_owned_by(const Json& object, const std::string& uid);
// By an AspenCluster with another uid.
[[nodiscard]] bool is_owned_by_another(const Json& object, const std::string& uid);
// "StatefulSet other", or "nobody".
[[nodiscard]] std::string controller_of(const Json& object);

}  // namespace aspen::control
