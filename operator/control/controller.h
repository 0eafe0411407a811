// The operator as a whole, over its ports: informers that fill the caches, one lease, workers that
// reconcile what changed. Informers run from the start, so that a standby is ready at once; workers
// run while the lease is held, and the caches outlive its loss.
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
#include "operator/control/backup_keeper.h"
#include "operator/control/caches.h"
#include "operator/control/client_keeper.h"
#include "operator/control/event_recorder.h"
#include "operator/control/kube_api.h"
#include "operator/control/leader_elector.h"
#include "operator/control/reconciler.h"
#include "operator/control/takeover_keeper.h"
#include "operator/control/work_queue.h"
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
  void saw(const Change& change);
  void work(const std::stop_token& stop);
  void begin();
  void end_work();
  void reconcile(const NamespacedName& key, const std::stop_token& stop);
  // What this operator may not watch where the cluster is, for people; empty: nothing.
  [[nodiscard]] std::string denied(const NamespacedName& key) const;

  Ports ports_;
  Options options_;
  KubeApi api_;
  EventRecorder events_;
  LeaderElector elector_;
  WorkQueue queue_;
  Caches caches_;
  Reconciler reconciler_;
  BackupKeeper backups_;
  ClientKeeper clients_;
  TakeoverKeeper takeovers_;
  bool started_ = false;
  std::jthread election_;
  std::jthread recording_;
  std::vector<std::jthread> workers_;
  std::jthread backup_worker_;
  std::jthread client_worker_;
  std::jthread takeover_worker_;
};

}  // namespace aspen::control
