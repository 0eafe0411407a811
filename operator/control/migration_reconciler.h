// Migrates a running etcd into a new cluster: runs the import Job, reports its progress in
// status.etcd, signals the cutover to its pod, and keeps the cluster read-only until then.
// plan::plan_takeover() makes the decisions.
//
// The key is an AspenCluster, separate from that cluster's own key because clients cannot write
// during a cutover. A change of the cluster, its claims or its Job starts a reconcile, which reads
// them past the caches. It polls only for what no such change reports.
//
// Owner and thread: see reconciler.h; one reconcile at a time.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "operator/control/reconciler.h"
#include "operator/plan/takeover.h"

namespace aspen::control {

// Whether a cached claim of the cluster records the start of a migration, but not its end.
[[nodiscard]] bool has_claim_without_end(const Caches& caches, const NamespacedName& cluster);

class MigrationReconciler {
 public:
  MigrationReconciler(ReconcilerPorts ports, plan::Defaults defaults)
      : ports_(std::move(ports)), defaults_(std::move(defaults)) {}

  [[nodiscard]] ReconcileResult reconcile(const NamespacedName& key, const std::stop_token& stop);

 private:
  // Takes one step, and returns when the next one is due without a change in Kubernetes; 0: never.
  [[nodiscard]] ApiResult<Duration> advance(const api::Cluster& cluster, const Object& resource,
                                            const std::stop_token& stop);
  // Reads the members' claims while the migration may run.
  [[nodiscard]] ApiResult<plan::TakeoverClaims> check_claims(const api::Cluster& cluster,
                                                             const std::stop_token& stop);
  // Writes `record` on them if it is final.
  [[nodiscard]] ApiResult<void> mark_claims(const api::Cluster& cluster,
                                            const api::TakeoverRecord& record,
                                            const std::stop_token& stop);
  struct ImportObjects {
    Json job;                         // null if the cluster has no import Job
    std::vector<Json> pods;           // that the Job controls
    std::vector<Json> unfenced_pods;  // of any Job or of none, that have not ended
    std::string lingers;              // see plan::TakeoverJob
  };
  [[nodiscard]] ApiResult<ImportObjects> find_import(const api::Cluster& cluster,
                                                     const std::stop_token& stop);
  [[nodiscard]] plan::TakeoverImport observe(const api::Cluster& cluster, const ImportObjects& seen,
                                             const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> execute(plan::TakeoverStep step, const api::Cluster& cluster,
                                        const ImportObjects& seen, const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> delete_pods(const std::vector<Json>& pods,
                                            const std::stop_token& stop);
  // `unknown` if the cluster cannot answer yet.
  [[nodiscard]] TargetResult read_target(const api::Cluster& cluster);
  // Takes the step if it is one for the members.
  [[nodiscard]] ChangeResult change_target(plan::TakeoverStep step, const api::Cluster& cluster);
  [[nodiscard]] ApiResult<void> set_running(const Json& job, bool runs,
                                            const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> write_status(const api::Cluster& cluster, const Object& resource,
                                             const api::TakeoverRecord& record,
                                             const std::stop_token& stop);

  ReconcilerPorts ports_;
  const plan::Defaults defaults_;
  LastErrors errors_;
};

}  // namespace aspen::control
