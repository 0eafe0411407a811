// What all reconcilers have in common. As in controller-runtime, a worker calls
// `reconcile(key, stop)`, and the result tells the work queue when the key is due again. The queue
// owns all waiting, so a reconciler has no thread or timer, and a test calls it directly.
//
// Owner of reconcilers: the controller; the ports outlive them. Thread: any worker, while the lease
// is held. `stop` cancels the calls to the API server at shutdown and when the lease is lost.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "operator/control/caches.h"
#include "operator/control/event_recorder.h"
#include "operator/control/kube_api.h"
#include "operator/control/work_queue.h"
#include "operator/port/certificate_authority.h"
#include "operator/port/node_control.h"
#include "operator/port/time_zones.h"

namespace aspen::control {

struct ReconcilerPorts {
  KubeApi& api;
  const Caches& caches;
  NodeControl& nodes;
  CertificateAuthority& authority;
  EventRecorder& events;
  const Clock& clock;
  Entropy& entropy;
  LogSink& log;
  Telemetry& telemetry;
  std::function<bool()> leads;  // whether this operator may write: ask before each step
  TimeZones time_zones{};       // empty: none is known
};

// The last error of each subject, so that a reconciler that polls logs a lasting error once.
// Bound: one entry for each subject whose last attempt failed.
class LastErrors {
 public:
  // Whether `error` should be logged. An empty one reports success.
  [[nodiscard]] bool is_new(const std::string& subject, const std::string& error) {
    if (!error.empty()) return std::exchange(errors_[subject], error) != error;
    errors_.erase(subject);
    return false;
  }

 private:
  std::map<std::string, std::string> errors_;
};

}  // namespace aspen::control
