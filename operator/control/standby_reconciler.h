// Reconciles spec.standby: asks the members for the cluster's role, demotes or promotes it, runs
// the follower's Deployment, and writes status.standby. It polls only clusters that have either
// field.
//
// Owner and thread: see reconciler.h.
#pragma once

#include <cstdint>
#include <stop_token>
#include <utility>

#include "operator/control/cluster_jobs.h"
#include "operator/plan/pods.h"

namespace aspen::control {

class StandbyReconciler {
 public:
  // How often the role is read at rest, and the lag is written.
  static constexpr std::int64_t report_seconds = 30;

  StandbyReconciler(ReconcilerPorts ports, plan::Defaults defaults)
      : ports_(std::move(ports)), defaults_(std::move(defaults)) {}

  [[nodiscard]] ReconcileResult reconcile(const NamespacedName& key, const std::stop_token& stop);

 private:
  class StandbyPass;
  struct Record {
    ClusterJobs::Memory memory;
    std::int64_t written_at = 0;  // status.standby
  };

  ReconcilerPorts ports_;
  const plan::Defaults defaults_;
  Records<Record> records_;
};

}  // namespace aspen::control
