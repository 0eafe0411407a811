// The address ranges of a spec, in the form that every version of Kubernetes accepts. The schema
// cannot check all of them, and a resource may be older than the schema. Kubernetes would refuse
// the whole Service or NetworkPolicy for one such range, and leave the cluster as open as it was.
//
// Host bits and leading zeros are cleared, as Kubernetes read them before 1.36. Anything that is no
// range admits nobody.
#pragma once

#include <string>

#include "operator/api/aspen_cluster.h"

namespace aspen::plan {

// Load balancers read it if the Service has no loadBalancerSourceRanges.
inline constexpr const char* source_ranges_annotation =
    "service.beta.kubernetes.io/load-balancer-source-ranges";

// A load balancer that is left without any of its ranges becomes a ClusterIP Service.
[[nodiscard]] api::ClientService with_valid_ranges(api::ClientService service);
// Of a list of NetworkPolicy peers.
[[nodiscard]] api::Json valid_peers(const api::Json& peers);
// What these two leave out, for people; empty: nothing.
[[nodiscard]] std::string invalid_ranges_message(const api::Spec& spec);

}  // namespace aspen::plan
