// The volumes of a cluster's pods. The StatefulSet's controller makes their claims; where their
// data came from, where they were used and how large they are to be is written here.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "operator/control/cluster_api.h"
#include "operator/control/cluster_events.h"
#include "operator/control/step_result.h"
#include "operator/plan/facts.h"

namespace aspen::control {

// Of a member's log, where that has a volume of its own.
[[nodiscard]] std::string log_claim_name(const api::Cluster& cluster, int ordinal);

// Of a member whose data goes, too: a node refuses to begin on a new disk with an old log. Only the
// claim that was seen is removed.
[[nodiscard]] StepResult<> remove_log_claim(ClusterApi& api, const plan::Facts& facts, int ordinal);

// As a claim asks for it; empty: it asks for none.
[[nodiscard]] std::string size_of_claim(const Json& claim);
// Of the claims that a StatefulSet makes; empty: it makes none.
[[nodiscard]] std::string size_of_new_claims(const Json& stateful_set);
[[nodiscard]] bool is_larger(const std::string& size, const std::string& than);

// The size that new volumes need: at least that of the volumes in use, which people may have
// enlarged by hand. What is in a volume has to fit into that of a member that replaces it.
[[nodiscard]] std::string new_volume_size(const ClusterApi& api, const plan::Facts& facts);

// On each claim: the origin and layout of its data, the Node that its pod ran on, and the labels
// and annotations of spec.storage.
[[nodiscard]] StepResult<> mark_claims(ClusterApi& api, const plan::Facts& facts);

// Sets the request of each claim to storage.size: raises it, or lowers one that the operator raised
// and the storage has not fulfilled. Marks oversized claims. Whether volumes can grow is up to
// their class. Of one that cannot, the claim is marked as outgrown if another one would have a
// larger volume, and otherwise `facts.volumes` says why; all else goes on. Possible obstacle:
// outdated, after all claims were tried.
[[nodiscard]] StepResult<> grow_claims(ClusterApi& api, ClusterEvents& events, plan::Facts& facts);

// The operator set the claim's present request from storage.size; no person and no autoGrow did.
[[nodiscard]] bool requests_storage_size(const Json& claim);
// The claim's class, if it has a provisioner and the operator may read it.
[[nodiscard]] std::optional<Json> provisioning_class(ClusterApi& api, const plan::Claim& claim);
// How to replace a volume by hand without losing the only copy of the data.
[[nodiscard]] std::string deletion_advice(const api::Spec& spec, const std::string& claims);
// Whether the StatefulSet has yet to follow a change of storage.className.
[[nodiscard]] bool makes_old_class(const plan::Facts& facts);
// Has the claim replaced, once the StatefulSet makes claims as spec.storage describes them.
void mark_outgrown(const ClusterApi& api, const plan::Facts& facts, plan::Claim& claim);

// Where the specification lets volumes grow by themselves: makes those half as large again that are
// four fifths full. Of what does not grow `facts.volumes` says why. Precondition: the nodes were
// asked. `capacities` carries each ordinal's volume capacity from one call to the next.
// Returns whether a volume seems full and needs a newer report.
[[nodiscard]] bool grow_full_volumes(ClusterApi& api, ClusterEvents& events, plan::Facts& facts,
                                     std::map<int, std::string>& capacities);

}  // namespace aspen::control
