// Limits how many clusters are backed up at a time. The others wait in the order of their arrival.
//
// Owner: BackupReconciler. Thread: any. Bound: one entry for each cluster with a backup to run.
#pragma once

#include <cstddef>
#include <deque>
#include <mutex>
#include <set>
#include <vector>

#include "operator/control/kube.h"

namespace aspen::control {

class BackupSlots {
 public:
  explicit BackupSlots(std::size_t count) : count_(count) {}

  // False: the cluster waits, until a release() returns it.
  [[nodiscard]] bool acquire(const NamespacedName& cluster);
  // Its Job runs already, whatever the limit.
  void occupy(const NamespacedName& cluster);
  // It neither runs a Job nor waits for one. Returns the clusters that have got a slot.
  [[nodiscard]] std::vector<NamespacedName> release(const NamespacedName& cluster);

 private:
  const std::size_t count_;
  std::mutex mutex_;
  std::set<NamespacedName> holders_;
  std::deque<NamespacedName> waiting_;
};

}  // namespace aspen::control
