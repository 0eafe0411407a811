// Reconciles the backups of one cluster: reads its AspenBackups and their Jobs from the caches,
// asks plan::plan_backups(), and takes its steps.
//
// Owner and thread: see reconciler.h. Bound: gauges for limits::clusters_measured_max clusters.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>

#include "operator/control/backup_slots.h"
#include "operator/control/continuous_backup.h"

namespace aspen::control {

class BackupReconciler {
 public:
  BackupReconciler(ReconcilerPorts ports, plan::Defaults defaults, std::size_t concurrent_backups)
      : ports_(std::move(ports)), defaults_(std::move(defaults)), slots_(concurrent_backups) {}

  [[nodiscard]] ReconcileResult reconcile(const NamespacedName& key, const std::stop_token& stop);

 private:
  class BackupPass;
  struct Record {
    ClusterJobs::Memory memory;
    ContinuousBackup continuous;
    // Jobs that the API server refuses to create, by the uid of their AspenBackup.
    std::map<std::string, plan::BackupJob> refused;
    bool slot_used = false;  // it has started a Job since it last got a slot
    bool measured = false;   // it has gauges
  };

  // The Jobs that a former operator has started count against the limit.
  void count_running_jobs();
  void release_slot(const NamespacedName& key);
  void export_metrics(const NamespacedName& key, const plan::BackupPlan& plan);
  // The cluster is gone.
  void forget(const NamespacedName& key);

  ReconcilerPorts ports_;
  const plan::Defaults defaults_;
  Records<Record> records_;
  BackupSlots slots_;
  std::once_flag counted_;
  std::atomic<std::size_t> measured_ = 0;
};

}  // namespace aspen::control
