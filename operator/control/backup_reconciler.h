// Reconciles backups: reads the AspenBackups and their Jobs, asks plan::plan_backups(), and takes
// its steps. It also manages the Deployment for continuous backup, and the Jobs that write to a
// member's volume: a restore into a new cluster, and recovery from quorum loss.
//
// These objects are polled, not watched, so that a missing CRD or permission stops only backups.
// The key is a watched namespace, not a cluster: three LISTs then serve all of its clusters, while
// three for each cluster would use up the API rate limit that cluster reconciles share. It also
// means that all AspenBackups of a cluster are planned together.
//
// Owner and thread: see reconciler.h; one reconcile at a time. Bound: gauges for
// limits::clusters_measured_max clusters.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "operator/control/reconciler.h"
#include "operator/plan/backups.h"
#include "operator/plan/pods.h"

namespace aspen::control {

class BackupReconciler {
 public:
  BackupReconciler(ReconcilerPorts ports, plan::Defaults defaults)
      : ports_(std::move(ports)), defaults_(std::move(defaults)) {}

  // `space`: empty for all namespaces.
  [[nodiscard]] ReconcileResult reconcile(const std::string& space, const std::stop_token& stop);

 private:
  using Objects = std::map<NamespacedName, Json>;
  struct Listing {
    std::map<NamespacedName, std::vector<api::Backup>> backups;  // by cluster
    Objects jobs;
    Objects followers;  // Deployments for continuous backup
  };

  // Null if the request fails, which is logged once.
  [[nodiscard]] std::optional<Objects> list(const ApiResource& resource, const Selection& selection,
                                            const std::stop_token& stop);
  [[nodiscard]] std::optional<Listing> list_all(const std::string& space,
                                                const std::stop_token& stop);
  void report_orphans(const Listing& listing, const std::stop_token& stop);
  // False if it stopped before it had updated the status and the gauges.
  [[nodiscard]] bool reconcile_cluster(const Object& resource, const Listing& listing,
                                       const std::stop_token& stop);
  [[nodiscard]] std::int64_t now() const;
  // Null if its pods cannot be listed.
  [[nodiscard]] std::optional<plan::BackupJob> observe_job(const Json& job,
                                                           const std::stop_token& stop);
  // The newest warning among an object's events.
  [[nodiscard]] std::string latest_warning(const Json& object, const std::stop_token& stop);
  // Adds the backup's Job to the facts, if it has one. False: it cannot be observed.
  [[nodiscard]] bool add_job(const api::Backup& backup, const Listing& listing,
                             plan::BackupFacts& facts, const std::stop_token& stop);
  void start_job(const api::Cluster& cluster, const api::Backup& backup,
                 const std::stop_token& stop);
  // Writes api::result_annotation.
  void record_result(const api::Backup& backup, const std::stop_token& stop);
  void write_cluster_status(const api::Cluster& cluster, const Object& resource,
                            const api::BackupRecord& record, const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> execute(const plan::BackupStep& step, const api::Cluster& cluster,
                                        const Object& resource, const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> patch_status(const ApiResource& resource,
                                             const NamespacedName& name, Json status,
                                             const std::stop_token& stop);
  void record_event(const api::Backup& backup, const Object& resource);
  [[nodiscard]] plan::ChangeLog reconcile_follower(const api::Cluster& cluster,
                                                   const Listing& listing,
                                                   const std::stop_token& stop);
  [[nodiscard]] plan::ChangeLog observe_follower(const api::Cluster& cluster,
                                                 const Json& deployment,
                                                 const std::stop_token& stop);
  // Whether the cluster has a StatefulSet or a claim other than `own`, or that is unknown.
  [[nodiscard]] bool may_have_data(const api::Cluster& cluster, const std::string& own,
                                   const std::stop_token& stop);
  void restore(const api::Cluster& cluster, const Listing& listing, const std::stop_token& stop);
  void recover(const api::Cluster& cluster, const Listing& listing, const std::stop_token& stop);
  // A Job on the volume of a member that has no pod.
  struct VolumeJob {
    std::string subject;  // for the log
    NamespacedName claim;
    const char* annotation = nullptr;  // of the claim; it records the outcome
    std::string state;                 // the annotation's current value
    Json job;
    std::string owner;  // the cluster's uid
  };
  void delete_job(const NamespacedName& job, const Listing& listing, const std::stop_token& stop);
  void mark_claim(const VolumeJob& work, const std::string& state, const std::stop_token& stop);
  void run_volume_job(const VolumeJob& work, const Listing& listing, const std::stop_token& stop);
  void export_metrics(const NamespacedName& cluster, const api::BackupRecord& record,
                      std::int64_t late_since);
  // Logs an error once. An empty one reports success.
  void log_error(const std::string& subject, const std::string& error);

  ReconcilerPorts ports_;
  const plan::Defaults defaults_;
  std::set<NamespacedName> exported_;  // clusters that have gauges
  // Jobs that the API server refuses to create, by the uid of their AspenBackup.
  std::map<std::string, plan::BackupJob> refused_;
  struct FollowerState {
    std::int64_t at = 0;
    plan::ChangeLog log;
  };
  std::map<std::string, FollowerState> followers_;  // by the uid of the Deployment
  bool busy_ = false;                               // the running reconcile found work in progress
  LastErrors errors_;
};

}  // namespace aspen::control
