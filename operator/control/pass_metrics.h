// Figures of the passes over clusters and of the clusters themselves, as they come. What is known
// beforehand begins with 0, so that its first event is an increase; a word that is not known counts
// as "other", so that no label grows without bound.
//
// Owner: the assembly; `telemetry` outlives it. Thread: any; a mutex guards what clusters exist.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "node/base/time.h"
#include "node/port/telemetry.h"
#include "operator/api/aspen_cluster.h"
#include "operator/control/kube.h"
#include "operator/plan/facts.h"

namespace aspen::control {

enum class PassResult {
  success,        // nothing is left to do
  requeue,        // a step was taken: another look at once
  requeue_after,  // something is waited for
  error,          // tried again with growing pauses
};

struct ClusterFigures {
  bool ready = false;
  int voters = 0;
  int learners = 0;
  bool paused = false;
  std::int64_t certificate_end = 0;  // Unix seconds; 0: it has none
  int auth_enforced = -1;            // 1 or 0; -1: unknown
  friend bool operator==(const ClusterFigures&, const ClusterFigures&) = default;
};

class PassMetrics {
 public:
  explicit PassMetrics(Telemetry& telemetry);
  PassMetrics(const PassMetrics&) = delete;
  PassMetrics& operator=(const PassMetrics&) = delete;

  void passed(PassResult result, Duration took);
  // An operation of the status, such as "ScaleUp", has come to its end.
  void operation_done(std::string_view type, Duration took);
  // One of its steps was refused or failed; the next pass looks again.
  void step_failed(std::string_view type);
  // A step was due and not taken, for this reason, such as "CatchingUp".
  void deferred(std::string_view gate);

  // What a pass saw, whether or not it could write it down.
  void saw(const NamespacedName& cluster, const plan::Facts& facts, const api::Status& after);
  // That status was written: an operation that it has no more has come to its end.
  void concluded(const plan::Facts& facts, const api::Status& after);
  void set_cluster(const NamespacedName& cluster, const ClusterFigures& figures);
  // It does not exist any more, and its series end.
  void forget_cluster(const NamespacedName& cluster);

 private:
  struct Operation {
    Counter* done;
    Counter* failed;
    Histogram* seconds;
  };
  struct ClusterGauges {
    Gauge* ready;
    Gauge* voters;
    Gauge* learners;
    Gauge* paused;
    Gauge* certificate_end;
    Gauge* auth_enforced;
  };
  [[nodiscard]] const Operation& operation(std::string_view type) const;

  Telemetry& telemetry_;
  std::map<PassResult, Counter*> passes_;
  Counter& errors_;
  Histogram& seconds_;
  std::map<std::string, Operation, std::less<>> operations_;
  std::map<std::string, Counter*, std::less<>> gates_;
  std::mutex mutex_;  // guards what follows
  std::map<NamespacedName, ClusterGauges> clusters_;
};

}  // namespace aspen::control
