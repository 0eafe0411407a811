// The policy that this member has applied, for other threads than the applier's. It may be behind
// the log, so it only decides early; the applier decides again. The board also holds the facts by
// which the pipeline judges whether that policy is current.
//
// Owner: shared by the replica and the pipeline. Thread: any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <utility>

#include "node/auth/fencing.h"
#include "node/auth/policy.h"
#include "node/base/time.h"

namespace aspen::auth {

class PolicyBoard {
 public:
  void publish(PolicyPtr policy) {
    const std::lock_guard lock(mutex_);
    enabled_.store(policy->enabled(), std::memory_order_release);
    in_use_.store(policy->settings().in_use(), std::memory_order_release);
    policy_.swap(policy);
  }

  void publish(Fencing fencing) {
    const std::lock_guard lock(mutex_);
    fenced_ = fencing.role != ClusterRole::primary || fencing.fences != nullptr;
    fencing_ = std::move(fencing);
  }
  // A primary without fences takes no lock, and gets no replication record.
  [[nodiscard]] Fencing fencing() const {
    if (!fenced_) return {};
    const std::lock_guard lock(mutex_);
    return fencing_;
  }

  // Never null.
  [[nodiscard]] PolicyPtr current() const {
    const std::lock_guard lock(mutex_);
    return policy_;
  }
  // These take no lock, so that a cluster without users pays nothing.
  [[nodiscard]] bool enabled() const noexcept { return enabled_.load(std::memory_order_acquire); }
  [[nodiscard]] bool in_use() const noexcept { return in_use_.load(std::memory_order_acquire); }

  // The log or another member shows that the cluster has had a user or a role.
  void note_users() noexcept { users_noted_ = true; }
  [[nodiscard]] bool has_users() const noexcept { return in_use() || users_noted_; }

  // False while the member is blank or starting, or waits for its first state.
  void set_has_state(bool has_state) noexcept { has_state_ = has_state; }
  [[nodiscard]] bool has_state() const noexcept { return has_state_; }

  // The state keeps up with a leader. That lapses by itself, in case the replica hangs.
  void confirm_until(Instant until) noexcept { confirmed_until_ = until; }
  [[nodiscard]] bool confirmed_at(Instant now) const noexcept {
    return now < confirmed_until_.load();
  }

 private:
  mutable std::mutex mutex_;
  PolicyPtr policy_ = std::make_shared<Policy>();
  Fencing fencing_;
  std::atomic<bool> fenced_{false};
  std::atomic<bool> enabled_{false};
  std::atomic<bool> in_use_{false};
  std::atomic<bool> users_noted_{false};
  std::atomic<bool> has_state_{false};
  std::atomic<Instant> confirmed_until_{Instant()};
};

}  // namespace aspen::auth
