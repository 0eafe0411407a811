// Pods that run `aspenctl` for a cluster: placed and restricted as the cluster's own pods are, and
// let in by its credentials.
#pragma once

#include <string>
#include <vector>

#include "operator/plan/pods.h"

namespace aspen::plan {

// Where aspenctl writes what it did, or its last words stand.
inline constexpr const char* report_file = "/dev/termination-log";
// The pod's own container; a service mesh may add others.
inline constexpr const char* client_container = "aspenctl";
// On a Job or Deployment: what it was asked for.
inline constexpr const char* wish_annotation = "aspen.io/wish";

struct Work {
  std::string name;
  std::vector<std::string> arguments;  // of aspenctl
  bool on_member_volume =
      false;  // so it defaults to a member's resources, and to a Node that fits one
};

// Labels of its objects. Only what is watched has aspen.io/cluster: nothing here wakes the
// operator.
[[nodiscard]] api::Json client_labels(const api::Cluster& cluster, const char* component);

// The specification of such a pod, which ends with its work.
[[nodiscard]] api::Json client_pod(const api::Cluster& cluster, const Work& work,
                                   const Defaults& defaults);
// The pod template: `labels` beside the cluster's pod labels, its pod annotations, and
// spec.helperPods.env.
[[nodiscard]] api::Json client_template(const api::Cluster& cluster, const api::Json& labels,
                                        api::Json pod);
// The value of wish_annotation for a pod template.
[[nodiscard]] std::string template_hash(const api::Json& pod_template);
// `labels` are also those of its pods.
[[nodiscard]] api::Json client_job(const api::Cluster& cluster, const std::string& name,
                                   const api::Json& labels, api::Json pod);

// ---- what is added to a pod
struct Mount {
  const char* name;
  const char* path;
};
void mount_claim(const std::string& claim, const Mount& at, api::Json& pod);
void mount_secret(const std::string& secret, const Mount& at, api::Json& pod);
void set_variable(const char* name, const std::string& value, api::Json& pod);

// How aspenctl speaks to the cluster, in a pod that let_in() has given its credentials.
[[nodiscard]] std::vector<std::string> connection_to(const api::Cluster& cluster,
                                                     const std::string& endpoints);
void let_in(const api::Cluster& cluster, api::Json& pod);
// For the cluster of --from: the flags for a mounted Secret with ca.crt, tls.crt and tls.key, and
// the variables for a Secret with username and password, unless its name is empty.
void add_source_tls_flags(const Mount& at, std::vector<std::string>& arguments);
void add_source_login(const std::string& secret, api::Json& pod);
// An emptyDir as /tmp, where aspenctl unpacks snapshots.
void mount_scratch(api::Json& pod);
// Runs one such pod for as long as it exists. `component` labels it.
[[nodiscard]] api::Json client_deployment(const api::Cluster& cluster, const std::string& name,
                                          const char* component, api::Json pod);
// Those of all members that there may be, so that one that comes or goes restarts nothing.
[[nodiscard]] std::string all_endpoints(const api::Cluster& cluster);

}  // namespace aspen::plan
