// The one reader of objects that earlier releases wrote in another form. It brings each to today's
// form, once, and restarts no pod:
//
// - A StatefulSet without a design gets the one that reproduces its pods.
// - A claim that is being expanded to storage.size, and has no record of who asked for that, is
//   recorded as the operator's request.
// - A CA whose self-signed certificate ends with the issuer's signature is renewed under its key.
//
// Owner: the pass.
#pragma once

#include <optional>

#include "operator/control/cluster_certificates.h"
#include "operator/plan/pods.h"

namespace aspen::control {

// What the rest of the pass has to write.
struct Adoption {
  std::optional<plan::PodDesign> design;  // for WorkloadWriter
  bool renews_ca = false;                 // as Authority::newer
};

struct AdoptionPorts {
  ClusterApi& api;
  CertificateAuthority& authority;
  const ClusterCertificates& certificates;
  const plan::Defaults& defaults;
};

// Precondition: the certificates were issued, unless the cluster is paused.
[[nodiscard]] Adoption adopt_old_objects(const AdoptionPorts& ports, const plan::Facts& facts);

// Nothing if the StatefulSet has a design, or its pods cannot be reproduced from the spec.
[[nodiscard]] std::optional<plan::PodDesign> adopted_design(const api::Cluster& cluster,
                                                            const plan::Defaults& defaults,
                                                            const Json& stateful_set);

}  // namespace aspen::control
