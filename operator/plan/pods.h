// What the pods of a cluster are made of, as it follows from the specification: the node's
// configuration file and the template of the StatefulSet.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/aspen_cluster.h"

namespace aspen::plan {

inline constexpr int client_port = 2379;
inline constexpr int peer_port = 2380;
inline constexpr int http_port = 2381;

// Where a member's data is in its pod, and where its volume is mounted. With a volume for the log,
// which is mounted below the data, the data is all of its own one: so nobody but the node makes a
// folder that it has to write to.
inline constexpr const char* data_dir = "/var/lib/aspen/data";
inline constexpr const char* log_dir = "/var/lib/aspen/data/log";
[[nodiscard]] const char* volume_dir(const api::Spec& spec) noexcept;

// The Secret with the revocation list for client certificates, and its key.
[[nodiscard]] std::string crl_secret_name(const std::string& cluster_name);
inline constexpr const char* crl_key = "crl.pem";
inline constexpr const char* crl_volume = "crl";

// What the operator brings where the specification is silent.
struct Defaults {
  std::string image_repository;  // "aspen/node"
  std::string version;           // the operator's
  // That clients have to take what is new of a CA, at each step of its exchange.
  std::int64_t client_grace_seconds = 86'400;
  std::vector<std::string> pull_secrets{};  // of each cluster's namespace
  // The operator's lease, which StatefulSets carry so that operators do not take turns at them.
  std::string lease{};
  // User and group of the pods. Nothing: they are set by whoever admits pods, as OpenShift does.
  std::optional<int> pod_user = 65'532;
  bool mounts_crl = true;  // false only to reproduce pods that were made without the list
};

// Sets the pod's ServiceAccount, unless `name` is empty.
void set_service_account(const std::string& name, api::Json& pod);

// Appends those of `variables` that the pod's container does not set yet.
void add_environment(const api::Json& variables, api::Json& pod);

struct PodDesign {
  api::Json asked;     // the fields of the spec that it was rendered from
  std::string config;  // aspen.toml
  api::Json pod;       // the template

  friend bool operator==(const PodDesign&, const PodDesign&) = default;
};

// Labels that select a cluster's pods: they never change.
[[nodiscard]] api::Json selector_labels(const api::Cluster& cluster);
// The same labels as the text of a label selector.
[[nodiscard]] std::string member_selector(const api::Cluster& cluster);
// Those of all objects of a cluster.
[[nodiscard]] api::Json labels_of(const api::Cluster& cluster);

// The template and the configuration file, with `asked` left empty.
[[nodiscard]] PodDesign render_pods(const api::Cluster& cluster, const Defaults& defaults);
// Whether pods would start with the same template and file under the spec `asked` as under the
// cluster's own. This alone decides which changes restart pods, so no list of fields is kept.
[[nodiscard]] bool renders_same_pods(const api::Json& asked, const api::Cluster& cluster,
                                     const Defaults& defaults);
// render_pods() with `asked` filled in, which costs several renderings for each field of the spec.
[[nodiscard]] PodDesign draw_pods(const api::Cluster& cluster, const Defaults& defaults);

}  // namespace aspen::plan
