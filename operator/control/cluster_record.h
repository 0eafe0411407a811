// All that this operator remembers of a cluster from one pass to the next. An operator that begins
// anew does without it: it makes some calls once more, looks after the cluster whoever did so
// before, and draws pods anew if it finds no StatefulSet.
#pragma once

#include <map>
#include <mutex>

#include "operator/control/ca_issuer.h"
#include "operator/control/child_writer.h"
#include "operator/control/names.h"
#include "operator/control/own_writes.h"
#include "operator/control/step_failure.h"
#include "operator/control/workload_writer.h"

namespace aspen::control {

struct ClusterRecord {
  OwnWrites own_writes;
  AppliedChildren applied;
  StepFailure step;      // of the plan
  StepFailure children;  // an object that follows from the specification
  StepFailure issuer;    // the CA that cert-manager is asked for
  IssuanceRecord issuance;
  DesignRecord pods;
  bool held = false;  // it was seen to be this operator's
};

// Owner: the reconciler. Thread: any; a record is used by one at a time, as WorkQueue gives out
// clusters. Bound: one record for each resource that is there.
class ClusterRecords {
 public:
  // Begins empty. Valid until it is forgotten.
  [[nodiscard]] ClusterRecord& of(const NamespacedName& cluster) {
    const std::lock_guard lock(mutex_);
    return records_[cluster];
  }
  // The cluster is gone.
  void forget(const NamespacedName& cluster) {
    const std::lock_guard lock(mutex_);
    records_.erase(cluster);
  }

 private:
  std::mutex mutex_;  // guards the map, not what is in the records
  std::map<NamespacedName, ClusterRecord> records_;
};

}  // namespace aspen::control
