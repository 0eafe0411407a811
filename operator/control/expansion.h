// Follows a volume expansion from the larger request on a claim to the larger volume.
//
// Owner and thread: the pass.
#pragma once

#include <cstdint>
#include <string>

#include "operator/control/cluster_api.h"
#include "operator/plan/facts.h"

namespace aspen::control {

// An expansion or a probe claim that takes longer counts as stuck.
inline constexpr std::int64_t expansion_seconds_max = 300;
// A kubelet expands a mounted file system within this time, if the driver can do that online.
inline constexpr std::int64_t online_resize_seconds_max = 120;

// Reads the status of each claim that requests more than it has. Sets `facts.resizing`, and
// `facts.volumes` if the expansion is stuck. Marks a pod whose file system grows only at the next
// mount, and a claim whose driver cannot expand an attached volume.
void follow_expansions(ClusterApi& api, plan::Facts& facts);

// What outlives a probe claim that is recreated, and the events about it.
struct ProbeRecord {
  std::string subject;  // the claim, class and size that the probes are for
  std::string cause;    // of the last failure; empty: none
  int retries = 0;
};

// Marks the claims of a former storage class as outgrown.
//
// Proves that the storage can provide the new volume before an outgrown claim is deleted: creates
// an empty probe claim on the member's Node, and clears `unproven` once that claim is bound. Probes
// for one member at a time, and deletes the probe claim when no member needs it. A probe that is
// not for the member's Node any more is recreated, with a backoff.
void probe_replacement(ClusterApi& api, plan::Facts& facts, ProbeRecord& record);

}  // namespace aspen::control
