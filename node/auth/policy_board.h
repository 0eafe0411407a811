// The policy that this member has applied, for other threads than the applier's. It may be behind
// the log, so it only decides early; the applier decides again.
//
// Owner: shared by the replica and the pipeline. Thread: any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <utility>

#include "node/auth/policy.h"

namespace aspen::auth {

class PolicyBoard {
 public:
  void publish(PolicyPtr policy) {
    const std::lock_guard lock(mutex_);
    enabled_.store(policy->enabled(), std::memory_order_release);
    in_use_.store(policy->settings().in_use(), std::memory_order_release);
    policy_.swap(policy);
  }

  // Never null.
  [[nodiscard]] PolicyPtr current() const {
    const std::lock_guard lock(mutex_);
    return policy_;
  }
  // These take no lock, so that a cluster without users pays nothing.
  [[nodiscard]] bool enabled() const noexcept { return enabled_.load(std::memory_order_acquire); }
  [[nodiscard]] bool in_use() const noexcept { return in_use_.load(std::memory_order_acquire); }

 private:
  mutable std::mutex mutex_;
  PolicyPtr policy_ = std::make_shared<Policy>();
  std::atomic<bool> enabled_{false};
  std::atomic<bool> in_use_{false};
};

}  // namespace aspen::auth
