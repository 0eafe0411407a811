// The objects that Kubernetes should hold for a cluster, whole, as they are applied: what a field
// is left out of is somebody else's. Secrets are made elsewhere, since their content is not a
// function of the specification.
#pragma once

#include <string>
#include <vector>

#include "operator/plan/facts.h"
#include "operator/plan/pods.h"

namespace aspen::plan {

struct Child {
  std::string plural;  // "configmaps"
  api::Json object;
};

inline constexpr const char* operator_annotation = "aspen.io/operator";
// On a claim: the Node that its pod ran on last.
inline constexpr const char* host_annotation = "aspen.io/node";
// The storage.size that the operator asked for: on a claim its last request, on a StatefulSet the
// largest one so far. The operator takes back only sizes that it asked for itself.
inline constexpr const char* size_annotation = "aspen.io/storage-size";

// metadata with name, namespace, labels and the cluster as controlling owner.
[[nodiscard]] api::Json metadata_of(const api::Cluster& cluster, const std::string& name);

// ConfigMap, Services and, where one of so many pods may be missing, the PodDisruptionBudget.
[[nodiscard]] std::vector<Child> children_of(const api::Cluster& cluster, const PodDesign& design,
                                             int pods);
// Whether there is a PodDisruptionBudget: with one voter it would forbid every drain.
[[nodiscard]] bool has_budget(int pods);
// Whether drains may evict all unready members: the quorum does not depend on them, or is lost
// already. Kubernetes allows a single one by default.
[[nodiscard]] bool may_evict_unready(const Facts& facts);

struct Extent {
  int replicas = 0;
  std::string volume_size;   // of new claims
  std::string lease{};       // the operator's: see Defaults
  std::string asked_size{};  // see size_annotation; empty: not recorded
};
[[nodiscard]] Child workload_of(const api::Cluster& cluster, const PodDesign& design,
                                const Extent& extent);
// What of it has to be there for it to be made at all: nothing that ever is left out of
// workload_of().
[[nodiscard]] Child bare_workload_of(const api::Cluster& cluster, const PodDesign& design,
                                     const Extent& extent);

// What the certificate of the nodes has to have: any pod, the client Service, and what is asked
// for.
[[nodiscard]] std::vector<std::string> node_dns_names(const api::Cluster& cluster);
[[nodiscard]] std::vector<std::string> node_addresses(const api::Cluster& cluster);

}  // namespace aspen::plan
