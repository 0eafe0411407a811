#include "operator/kube/work_queue.h"

#include <algorithm>
#include <chrono>

namespace aspen::kube {
namespace {

// Waits are cut to this, so that a clock that a test moves is noticed.
constexpr Duration wait_max = std::chrono::seconds(1);

double seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

bool has_free_worker(WorkKind kind, const KeyQueue& queue) {
  return queue.processing() < WorkQueue::workers_of(kind);
}

}  // namespace

WorkQueue::WorkQueue(const Clock& clock, Telemetry& telemetry, Prng prng)
    : clock_(clock),
      depth_(telemetry.gauge(
          {"aspen_operator_workqueue_depth", "Clusters waiting to be reconciled."})),
      unfinished_(telemetry.gauge({"aspen_operator_workqueue_longest_running_seconds",
                                   "Age of the longest running reconcile."})),
      adds_(telemetry.counter(
          {"aspen_operator_workqueue_adds_total", "Reconcile requests added to the work queue."})),
      retries_(telemetry.counter(
          {"aspen_operator_workqueue_retries_total", "Reconciles retried after a failure."})),
      queue_seconds_(telemetry.histogram({"aspen_operator_workqueue_queue_duration_seconds",
                                          "Time that clusters waited in the work queue."},
                                         Buckets::request_seconds)),
      work_seconds_(telemetry.histogram({"aspen_operator_workqueue_work_duration_seconds",
                                         "Time taken to process an item of the work queue."},
                                        Buckets::request_seconds)) {
  for (const WorkKind kind : {WorkKind::cluster, WorkKind::backups, WorkKind::clients,
                              WorkKind::migration, WorkKind::volume_jobs, WorkKind::standby}) {
    queues_.emplace(kind, KeyQueue(prng));
  }
}

std::size_t WorkQueue::workers() const {
  std::size_t sum = 0;
  for (const auto& [kind, queue] : queues_) sum += workers_of(kind);
  return sum;
}

Duration WorkQueue::publish_locked() const {
  depth_.set(static_cast<double>(queues_.at(WorkKind::cluster).depth()));
  const Instant now = clock_.now();
  Duration longest{0};
  for (const auto& [cluster, started] : started_) longest = std::max(longest, now - started);
  unfinished_.set(seconds(longest));
  return longest;
}

// Wakes every worker: those that find nothing compute their next timeout again.
void WorkQueue::wake_locked() {
  publish_locked();
  ++changes_;
  changed_.notify_all();
}

void WorkQueue::add(const WorkKey& key, Priority priority) {
  const std::lock_guard lock(mutex_);
  queues_.at(key.kind).add(key.name, clock_.now(), priority);
  if (key.kind == WorkKind::cluster) adds_.add(1);
  wake_locked();
}

std::optional<WorkKey> WorkQueue::take_locked() {
  const Instant now = clock_.now();
  for (auto& [kind, queue] : queues_) {
    const auto turn = has_free_worker(kind, queue) ? queue.try_take(now) : std::nullopt;
    if (!turn) continue;
    if (kind == WorkKind::cluster) {
      started_[turn->key] = now;
      queue_seconds_.observe(seconds(turn->waited));
    }
    wake_locked();  // another key may have become due with this one
    return WorkKey{kind, turn->key};
  }
  return std::nullopt;
}

std::optional<WorkKey> WorkQueue::take(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    if (auto key = take_locked()) return key;
    Instant due = Instant::never();
    for (const auto& [kind, queue] : queues_) {
      if (has_free_worker(kind, queue)) due = std::min(due, queue.next_due());
    }
    const Duration wait =
        std::clamp(due - clock_.now(), Duration(std::chrono::milliseconds(1)), wait_max);
    const std::uint64_t seen = changes_;
    changed_.wait_for(lock, stop, wait, [this, seen] { return changes_ != seen; });
  }
  return std::nullopt;
}

std::optional<WorkKey> WorkQueue::try_take() {
  const std::lock_guard lock(mutex_);
  return take_locked();
}

void WorkQueue::done(const WorkKey& key, const ReconcileResult& result) {
  const std::lock_guard lock(mutex_);
  const Instant now = clock_.now();
  const bool cluster = key.kind == WorkKind::cluster;
  KeyQueue& queue = queues_.at(key.kind);
  queue.done(key.name, now);
  if (!result.suspended) queue.settle(key.name);
  if (result.failed || result.outdated) {
    queue.add_after_failure(key.name, now, result.again);
    if (cluster) retries_.add(1);
    if (!cluster) queue.add_at(key.name, now + short_backoff_max, now);
  } else {
    if (!result.suspended) queue.forget(key.name);
    if (result.again > Duration{0}) queue.add_at(key.name, now + result.again, now);
    if (result.again > Duration{0} && cluster) adds_.add(1);
  }
  if (cluster) {
    work_seconds_.observe(seconds(now - started_.at(key.name)));
    started_.erase(key.name);
  }
  wake_locked();
}

// Probes call this, which keeps the gauge current while a reconcile hangs and nothing changes.
Duration WorkQueue::longest_running() const {
  const std::lock_guard lock(mutex_);
  return publish_locked();
}

}  // namespace aspen::kube
