// The operator as a whole: informers fill the caches, one lease elects the leader, and a pool of
// workers passes the keys of the work queue to their reconcilers. Informers run from the start, so
// that a standby is ready at once. Workers run only while the lease is held; the caches and the
// queue outlive its loss.
//
// Owner: main. Thread: start and stop on one thread; the rest is for any.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/health.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "operator/control/backup_reconciler.h"
#include "operator/control/client_reconciler.h"
#include "operator/control/cluster_reconciler.h"
#include "operator/control/kube.h"
#include "operator/control/migration_reconciler.h"
#include "operator/control/standby_reconciler.h"
#include "operator/control/volume_job_reconciler.h"
#include "operator/port/kube_transport.h"
#include "operator/port/sleeper.h"

namespace aspen::control {

class Controller {
 public:
  struct Ports {
    KubeTransport& transport;
    NodeControl& nodes;
    CertificateAuthority& authority;
    const Clock& clock;
    Sleeper& sleeper;
    Entropy& entropy;
    LogSink& log;
    Telemetry& telemetry;
    TimeZones time_zones{};
  };
  struct Options {
    std::vector<std::string> namespaces;  // to watch; empty: all
    NamespacedName lease;
    std::string identity;  // of this process, unlike every other one's
    plan::Defaults defaults;
    std::size_t concurrent_backups = 10;
  };
  Controller(const Ports& ports, Options options);
  ~Controller();
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  void start();
  // Ends the passes under way (within the limits of their calls), writes the events that wait, and
  // lets the next operator begin.
  void stop();

  // Ready when the caches are filled as far as they may be, leader or not; live while no pass
  // hangs.
  [[nodiscard]] Health health() const;

 private:
  void enqueue(const Change& change);
  [[nodiscard]] bool has_caches_for(const WorkKey& key) const;
  void start_workers();
  void stop_workers();
  [[nodiscard]] ReconcileResult reconcile(const WorkKey& key, const std::stop_token& stop);
  [[nodiscard]] ReconcileResult reconcile_cluster(const NamespacedName& key,
                                                  const std::stop_token& stop);
  // What this operator may not watch where the cluster is, for people; empty: nothing.
  [[nodiscard]] std::string denied(const NamespacedName& key) const;

  Ports ports_;
  Options options_;
  KubeApi api_;
  EventRecorder events_;
  LeaderElector elector_;
  WorkQueue queue_;
  Caches caches_;
  ReconcilerPorts reconciler_ports_;
  ClusterReconciler clusters_;
  BackupReconciler backups_;
  ClientReconciler clients_;
  MigrationReconciler migrations_;
  VolumeJobReconciler volume_jobs_;
  StandbyReconciler standbys_;
  bool started_ = false;
  std::jthread election_;
  std::jthread recording_;
  std::vector<std::jthread> workers_;
};

}  // namespace aspen::control
