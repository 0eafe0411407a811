// The continuous backup of one cluster: its Deployment, and what its pod reports.
//
// Owner: the cluster's record in BackupReconciler. Thread: one at a time.
#pragma once

#include <cstdint>
#include <string>

#include "operator/control/cluster_jobs.h"
#include "operator/plan/pods.h"

namespace aspen::control {

class ContinuousBackup {
 public:
  // How often the pod's log is read.
  static constexpr std::int64_t report_seconds = 30;

  [[nodiscard]] plan::ChangeLog reconcile(ClusterJobs& jobs, const api::Cluster& cluster,
                                          const plan::Defaults& defaults);

 private:
  // The last observation.
  std::string deployment_uid_;
  std::int64_t observed_at_ = 0;
  plan::ChangeLog log_;
};

}  // namespace aspen::control
