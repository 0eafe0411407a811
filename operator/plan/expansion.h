// Follows a volume expansion from the larger request on a claim to the larger volume. Before an
// outgrown claim is deleted, an empty probe claim on its member's Node proves that the storage can
// provide the new volume.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/plan/claims.h"

namespace aspen::plan {

// An expansion or a probe claim that takes longer counts as stuck.
inline constexpr std::int64_t expansion_seconds_max = 300;
// A kubelet expands a mounted file system within this time, if the driver can do that online.
inline constexpr std::int64_t online_resize_seconds_max = 120;

// What the status and the events of a claim say of its expansion.
struct Expansion {
  std::string error;                             // of the resizer or the kubelet
  std::string refusal;                           // in the newest event
  bool file_system_pending = false;              // the volume has grown, its file system has not
  std::optional<std::int64_t> pending_since;     // Unix seconds
  bool offline_only = false;                     // the driver expands only detached volumes
  Provisioning storage = Provisioning::unknown;  // matters only then
};

// Whether the claim of a pod requests more than it has, and that is waited for.
[[nodiscard]] bool is_expanding(const Facts& facts, int ordinal);
// Sets `facts.resizing`, and `facts.volumes` if the expansion is stuck. Marks a pod whose file
// system grows only at the next mount, and a claim whose driver cannot expand an attached volume.
// Precondition: is_expanding().
void follow_expansion(Facts& facts, int ordinal, const Expansion& expansion);

// Whether claims have to be replaced for a change of storage.className.
[[nodiscard]] bool has_old_classes(const Facts& facts);
// Marks them as outgrown, or says why the new class cannot take them. Precondition: there are some.
void mark_old_classes(Facts& facts, Provisioning storage);

// On the probe claim: the uid of the claim that is to be replaced, and the Node.
inline constexpr const char* probe_annotation = "aspen.io/probe-for";
inline constexpr const char* selected_node_annotation = "volume.kubernetes.io/selected-node";

// The claim that has the probe's name. Its `refused` is from its events.
struct Probe {
  Claim claim;
  std::string target;                   // its probe_annotation; empty: it is somebody else's
  std::optional<std::int64_t> deleted;  // Unix seconds
};

// What outlives a probe claim that is recreated, and the events about it.
struct ProbeRecord {
  std::string subject;  // the claim, class and size that the probes are for
  std::string cause;    // of the last failure; empty: none
  int retries = 0;
};

struct ProbeChange {
  const Claim* create_for = nullptr;  // one of the facts. The caller then calls note_probe()
  bool remove = false;
};

// Clears `unproven` once the probe is bound. Probes for one member at a time, and removes the probe
// when no member needs it. A probe that is not on the member's Node is recreated, with a backoff.
[[nodiscard]] ProbeChange plan_probe(Facts& facts, const std::optional<Probe>& probe,
                                     ProbeRecord& record);
[[nodiscard]] std::string probe_name(const api::Cluster& cluster);
[[nodiscard]] api::Json probe_for(const Facts& facts, const Claim& claim);
// Shows why the probe for this claim gets no volume: `why`, or else the last failure, if any.
void note_probe(Facts& facts, const Claim& claim, const ProbeRecord& record,
                const std::string& why);

}  // namespace aspen::plan
