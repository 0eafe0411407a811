// Pods are drawn anew only when somebody asks for something that concerns them. Until then their
// design stays as it was written, so that a newer operator, or one with other defaults, restarts
// nobody. A revocation concerns pods that do not mount the revocation list, members of 0.5.0
// without authentication, and all pods before authentication goes off.
//
// The design stands in an annotation of the StatefulSet. Safety: it decides what pods run, so it is
// read from no object that people with fewer rights may edit, such as the ConfigMap.
//
// Safety: without TLS, members on tcp and on quic cannot connect. Any container may restart with
// the present design's configuration, so the design stays on quic-or-tcp until all pods have it.
#pragma once

#include <optional>
#include <string>

#include "operator/plan/pods.h"

namespace aspen::plan {

inline constexpr const char* design_annotation = "aspen.io/pods";
// On a pod: its restart_mark().
inline constexpr const char* revocations_annotation = "aspen.io/revocations";

// Null: there is none.
struct Present {
  const api::Json* stateful_set = nullptr;  // of this cluster, as the API server has it
  const PodDesign* remembered = nullptr;    // counts only where no StatefulSet records one
  std::string revocations{};                // the list's CertificateIndex::revoked_checksum()
  bool rolled = false;                      // all pods exist, and have the present template
  // Differs each time the list is written, also if it returns to earlier entries.
  std::string list_version{};
};

[[nodiscard]] PodDesign design_pods(const api::Cluster& cluster, const Defaults& defaults,
                                    const Present& present);
// `pod`: the specification of a pod.
[[nodiscard]] bool has_volume(const api::Json& pod, const char* name);
// A field of the first container of a pod's specification; empty if it has no such text.
[[nodiscard]] std::string container_text(const api::Json& pod, const char* name);
// As the annotation has it.
[[nodiscard]] std::string to_text(const PodDesign& design);
// Nothing if it is incomplete.
[[nodiscard]] std::optional<PodDesign> parse_design(const std::string& text);

}  // namespace aspen::plan
