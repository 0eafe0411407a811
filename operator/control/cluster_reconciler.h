// One pass over one cluster: gather the facts, write the objects that follow from the specification
// alone, ask the planner, write the status, take the one step. Level-triggered: nothing is
// remembered that a restart would miss.
//
// The status is written before the step, so that what the next pass relies on (the cluster id,
// since when a disk is seen as lost) stands there before anything follows from it.
//
// Owner: the assembly. Thread: any, but one at a time for one cluster, as WorkQueue gives them. A
// pass blocks on the API server and on its step, but is suspended while members are asked.
#pragma once

#include <stop_token>
#include <string>

#include "operator/control/cluster_record.h"
#include "operator/control/pass_metrics.h"
#include "operator/control/reconciler.h"
#include "operator/plan/children.h"

namespace aspen::control {

class ClusterReconciler {
 public:
  ClusterReconciler(ReconcilerPorts ports, plan::Defaults defaults);
  ClusterReconciler(const ClusterReconciler&) = delete;
  ClusterReconciler& operator=(const ClusterReconciler&) = delete;

  [[nodiscard]] ReconcileResult reconcile(const NamespacedName& key, const std::stop_token& stop);

  // Why there can be no pass, in the condition Degraded and an event; nothing else is looked at.
  void explain(const NamespacedName& key, const std::string& why, const std::stop_token& stop);

  [[nodiscard]] PassMetrics& metrics() noexcept { return metrics_; }

 private:
  [[nodiscard]] ReportRound::Ports report_ports(const api::Cluster& cluster,
                                                const ClusterRecord& record) const;

  ReconcilerPorts ports_;
  plan::Defaults defaults_;
  Records<ClusterRecord> records_;
  PassMetrics metrics_;
};

}  // namespace aspen::control
