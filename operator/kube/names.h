// What objects of the Kubernetes API are called: kinds, and names within a namespace.
#pragma once

#include <compare>
#include <string>
#include <string_view>

namespace aspen::kube {

struct NamespacedName {
  std::string space;  // empty for what has no namespace
  std::string name;
  friend auto operator<=>(const NamespacedName&, const NamespacedName&) = default;
  friend bool operator==(const NamespacedName&, const NamespacedName&) = default;
};

// "space/name", or "name".
[[nodiscard]] std::string to_string(const NamespacedName& name);

enum class ResourceScope { namespaced, cluster };

// A kind as the API's paths name it. Literals: one object of each exists, see `resources`.
struct ApiResource {
  std::string_view group;  // empty for the core group
  std::string_view version;
  std::string_view plural;
  std::string_view kind;
  ResourceScope scope = ResourceScope::namespaced;
  std::string_view subset{};  // the name of a second cache of the kind

  [[nodiscard]] constexpr std::string_view cache_name() const {
    return subset.empty() ? plural : subset;
  }
  friend bool operator==(const ApiResource&, const ApiResource&) = default;
};

// "apps/v1", or "v1".
[[nodiscard]] std::string api_version(const ApiResource& resource);
// The path of one object; with an empty name that of the collection, with an empty namespace as
// well that of all namespaces.
[[nodiscard]] std::string path_of(const ApiResource& resource, const NamespacedName& name);

namespace resources {

inline constexpr ApiResource aspen_clusters{"aspen.io", "v1beta1", "aspenclusters", "AspenCluster"};
inline constexpr ApiResource aspen_backups{"aspen.io", "v1beta1", "aspenbackups", "AspenBackup"};
inline constexpr ApiResource aspen_clients{"aspen.io", "v1beta1", "aspenclients", "AspenClient"};
inline constexpr ApiResource stateful_sets{"apps", "v1", "statefulsets", "StatefulSet"};
inline constexpr ApiResource deployments{"apps", "v1", "deployments", "Deployment"};
inline constexpr ApiResource services{"", "v1", "services", "Service"};
inline constexpr ApiResource config_maps{"", "v1", "configmaps", "ConfigMap"};
inline constexpr ApiResource secrets{"", "v1", "secrets", "Secret"};
inline constexpr ApiResource pods{"", "v1", "pods", "Pod"};
inline constexpr ApiResource claims{"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"};
inline constexpr ApiResource volumes{"", "v1", "persistentvolumes", "PersistentVolume",
                                     ResourceScope::cluster};
inline constexpr ApiResource storage_classes{"storage.k8s.io", "v1", "storageclasses",
                                             "StorageClass", ResourceScope::cluster};
inline constexpr ApiResource nodes{"", "v1", "nodes", "Node", ResourceScope::cluster};
inline constexpr ApiResource disruption_budgets{"policy", "v1", "poddisruptionbudgets",
                                                "PodDisruptionBudget"};
inline constexpr ApiResource network_policies{"networking.k8s.io", "v1", "networkpolicies",
                                              "NetworkPolicy"};
inline constexpr ApiResource client_secrets{
    "", "v1", "secrets", "Secret", ResourceScope::namespaced, "client-secrets"};
// Of Jobs and of continuous backup.
inline constexpr ApiResource job_pods{"",        "v1", "pods", "Pod", ResourceScope::namespaced,
                                      "job-pods"};
inline constexpr ApiResource jobs{"batch", "v1", "jobs", "Job"};
inline constexpr ApiResource events{"events.k8s.io", "v1", "events", "Event"};
// Of cert-manager, which may not be there: no cache follows them.
inline constexpr ApiResource certificates{"cert-manager.io", "v1", "certificates", "Certificate"};
inline constexpr ApiResource certificate_requests{"cert-manager.io", "v1", "certificaterequests",
                                                  "CertificateRequest"};
inline constexpr ApiResource leases{"coordination.k8s.io", "v1", "leases", "Lease"};

}  // namespace resources

}  // namespace aspen::kube
