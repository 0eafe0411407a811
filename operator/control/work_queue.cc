#include "operator/control/work_queue.h"

#include <algorithm>
#include <chrono>

#include "node/base/assert.h"

namespace aspen::control {
namespace {

// Waits are cut to this, so that a clock that a test moves is noticed.
constexpr Duration wait_max = std::chrono::seconds(1);

double seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

}  // namespace

WorkQueue::WorkQueue(const Clock& clock, Telemetry& telemetry, Prng prng)
    : clock_(clock),
      queue_(prng),
      depth_(telemetry.gauge(
          {"aspen_operator_workqueue_depth", "Clusters waiting to be reconciled.", {}})),
      unfinished_(telemetry.gauge({"aspen_operator_workqueue_longest_running_seconds",
                                   "Age of the longest running reconcile.",
                                   {}})),
      adds_(telemetry.counter({"aspen_operator_workqueue_adds_total",
                               "Reconcile requests added to the work queue.",
                               {}})),
      retries_(telemetry.counter(
          {"aspen_operator_workqueue_retries_total", "Reconciles retried after a failure.", {}})),
      queue_seconds_(telemetry.histogram({"aspen_operator_workqueue_queue_duration_seconds",
                                          "Time that clusters waited in the work queue.",
                                          {}},
                                         Buckets::request_seconds)),
      work_seconds_(telemetry.histogram({"aspen_operator_workqueue_work_duration_seconds",
                                         "Time taken to process an item of the work queue.",
                                         {}},
                                        Buckets::request_seconds)) {}

void WorkQueue::publish_locked() {
  depth_.set(static_cast<double>(queue_.depth()));
  Instant oldest = Instant::never();
  for (const auto& [key, began] : turns_) oldest = std::min(oldest, began);
  unfinished_.set(turns_.empty() ? 0 : seconds(clock_.now() - oldest));
}

void WorkQueue::wake_locked() {
  ++changes_;
  // All of them: who is not needed sleeps again.
  changed_.notify_all();
}

void WorkQueue::add(const NamespacedName& key) {
  const std::lock_guard lock(mutex_);
  if (shut_down_) return;
  queue_.add(key, clock_.now());
  adds_.add(1);
  publish_locked();
  wake_locked();
}

void WorkQueue::add_after(const NamespacedName& key, Duration wait) {
  const std::lock_guard lock(mutex_);
  if (shut_down_) return;
  const Instant now = clock_.now();
  queue_.add_at(key, now + wait, now);
  adds_.add(1);
  wake_locked();
}

Duration WorkQueue::add_after_failure(const NamespacedName& key, Duration at_least) {
  const std::lock_guard lock(mutex_);
  if (shut_down_) return Duration{0};
  const Duration wait = queue_.add_after_failure(key, clock_.now(), at_least);
  retries_.add(1);
  wake_locked();
  return wait;
}

void WorkQueue::forget(const NamespacedName& key) {
  const std::lock_guard lock(mutex_);
  queue_.forget(key);
}

std::optional<NamespacedName> WorkQueue::take_locked() {
  const Instant now = clock_.now();
  const auto turn = queue_.try_take(now);
  if (!turn) return std::nullopt;
  turns_[turn->key] = now;
  queue_seconds_.observe(seconds(turn->waited));
  publish_locked();
  // Another key may have become due with this one.
  if (queue_.depth() > 0) wake_locked();
  return turn->key;
}

std::optional<NamespacedName> WorkQueue::take(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!shut_down_ && !stop.stop_requested()) {
    if (auto key = take_locked()) return key;
    const Duration wait = std::clamp(queue_.next_due() - clock_.now(),
                                     Duration(std::chrono::milliseconds(1)), wait_max);
    const std::uint64_t seen = changes_;
    changed_.wait_for(lock, stop, wait, [this, seen] { return changes_ != seen; });
  }
  return std::nullopt;
}

std::optional<NamespacedName> WorkQueue::try_take() {
  const std::lock_guard lock(mutex_);
  if (shut_down_) return std::nullopt;
  return take_locked();
}

void WorkQueue::done(const NamespacedName& key) {
  const std::lock_guard lock(mutex_);
  const Instant now = clock_.now();
  queue_.done(key, now);
  const auto turn = turns_.find(key);
  ASPEN_ASSERT(turn != turns_.end());
  work_seconds_.observe(seconds(now - turn->second));
  turns_.erase(turn);
  publish_locked();
  wake_locked();
}

void WorkQueue::shut_down() {
  const std::lock_guard lock(mutex_);
  shut_down_ = true;
  wake_locked();
}

std::size_t WorkQueue::depth() const {
  const std::lock_guard lock(mutex_);
  return queue_.depth();
}

Duration WorkQueue::longest_turn() const {
  const std::lock_guard lock(mutex_);
  const Instant now = clock_.now();
  Duration longest{0};
  for (const auto& [key, began] : turns_) longest = std::max(longest, now - began);
  unfinished_.set(seconds(longest));  // probes ask, also while a pass hangs and nothing changes
  return longest;
}

}  // namespace aspen::control
