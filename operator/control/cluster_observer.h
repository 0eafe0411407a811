// What a pass sees of a cluster, as facts of the planner: objects in the caches; Nodes, volumes and
// events past them, and only where a member does not run; and what its nodes say.
//
// Owner: the pass.
#pragma once

#include <string>

#include "operator/control/cluster_api.h"
#include "operator/control/report_round.h"
#include "operator/plan/facts.h"

namespace aspen::control {

class ClusterObserver {
 public:
  // `facts` has the cluster and the time, and is filled with the rest.
  ClusterObserver(ClusterApi& api, plan::Facts& facts) : api_(api), facts_(facts) {}

  // The StatefulSet, pods and claims, and what they run on. `resource`: the AspenCluster.
  void observe_objects(const Json& resource);
  // Why pods and volumes are missing. Precondition: observe_objects().
  void observe_refusals();
  // False if the reports have yet to arrive. Precondition: observe_objects().
  [[nodiscard]] bool ask_nodes(ReportRound& round, const ReportRound::Ports& ports,
                               const NodeCredentials& credentials);

 private:
  void observe_pods();
  [[nodiscard]] bool is_lone_log(const plan::Claim& claim) const;
  void observe_claims(const Json& resource);
  void observe_hosts();
  void observe_host_of(const std::string& name);
  [[nodiscard]] bool replaces_silent() const;
  void observe_all_hosts();
  void observe_volume_of(plan::Claim& claim);

  ClusterApi& api_;
  plan::Facts& facts_;
};

}  // namespace aspen::control
