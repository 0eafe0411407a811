// What all reconcilers have in common. As in controller-runtime, a worker calls
// `reconcile(key, stop)`, and the result tells the work queue when the key is due again. The queue
// owns all waiting, so a reconciler has no thread or timer, and a test calls it directly.
//
// Owner of reconcilers: the controller; the ports outlive them. Thread: any worker, while the lease
// is held. `stop` cancels the calls to the API server at shutdown and when the lease is lost.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "operator/control/kube.h"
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
  // Queues a key, from any thread.
  std::function<void(const WorkKey&, Priority)> wake = [](const WorkKey&, Priority) {};
};

// In this time the caches have likely shown what is newer than them.
inline constexpr Duration caches_follow = std::chrono::milliseconds(200);

[[nodiscard]] inline std::int64_t unix_seconds(const Clock& clock) {
  return clock.wall().ns / 1'000'000'000;
}

// What a reconciler remembers of each cluster. Thread: any; a record is used by one at a time, as
// WorkQueue gives out keys. Bound: one for each cluster that exists or is referred to.
template <class Record>
class Records {
 public:
  // Begins empty. Valid until it is forgotten.
  [[nodiscard]] Record& of(const NamespacedName& cluster) {
    const std::lock_guard lock(mutex_);
    return records_[cluster];
  }
  void forget(const NamespacedName& cluster) {
    const std::lock_guard lock(mutex_);
    records_.erase(cluster);
  }

 private:
  std::mutex mutex_;  // guards the map, not what is in the records
  std::map<NamespacedName, Record> records_;
};

// The last error of each subject, so that a reconciler that retries logs a lasting error once.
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
