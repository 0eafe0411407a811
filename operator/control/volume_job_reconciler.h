// Runs the Jobs that write to the volume of a member without a pod: a restore into a new cluster,
// and recovery from quorum loss. An annotation of the claim records the outcome, which
// ClusterReconciler waits for or reports.
//
// Owner and thread: see reconciler.h.
#pragma once

#include <stop_token>
#include <utility>

#include "operator/control/cluster_jobs.h"
#include "operator/plan/pods.h"

namespace aspen::control {

class VolumeJobReconciler {
 public:
  VolumeJobReconciler(ReconcilerPorts ports, plan::Defaults defaults)
      : ports_(std::move(ports)), defaults_(std::move(defaults)) {}

  [[nodiscard]] ReconcileResult reconcile(const NamespacedName& key, const std::stop_token& stop);

 private:
  ReconcilerPorts ports_;
  const plan::Defaults defaults_;
  Records<ClusterJobs::Memory> records_;
};

}  // namespace aspen::control
