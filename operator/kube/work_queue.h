// The one queue from which workers take all reconciles. No key is given to two workers at once.
//
// Each kind of key has its own queue, back-off and limit of concurrent reconciles, and there are as
// many workers as the limits add up to. So a kind that blocks never holds a worker that another
// kind needs. The metrics (aspen_operator_workqueue_*) count the kind `cluster` only.
//
// Owner: the controller. Thread: any. take() sleeps by real time, whatever clock it is given.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <stop_token>

#include "node/port/clock.h"
#include "node/port/telemetry.h"
#include "operator/kube/key_queue.h"

namespace aspen::kube {

enum class WorkKind : std::uint8_t { cluster, backups, clients, migration, volume_jobs, standby };

struct WorkKey {
  WorkKind kind;
  NamespacedName name;  // of an AspenCluster, which may not exist
};

struct ReconcileResult {
  bool failed = false;  // requeue after a back-off, and not before `again`
  Duration again{};     // requeue after this time; 0: done until something changes
  // The caches are behind the server. This backs off too, because a dead watch is noticed late, but
  // it does not count as an error.
  bool outdated = false;
  // It goes on when something has arrived, and keeps its back-off and priority until then.
  bool suspended = false;

  [[nodiscard]] static ReconcileResult suspend(Duration again = {}) {
    return {false, again, false, true};
  }
};

class WorkQueue {
 public:
  [[nodiscard]] static constexpr std::size_t workers_of(WorkKind kind) {
    return kind == WorkKind::migration || kind == WorkKind::volume_jobs ? 1 : 4;
  }
  // The longest back-off of the kinds other than `cluster`, so that revocations and schedules
  // resume soon after an outage.
  static constexpr Duration short_backoff_max = std::chrono::seconds(10);

  WorkQueue(const Clock& clock, Telemetry& telemetry, Prng prng);
  WorkQueue(const WorkQueue&) = delete;
  WorkQueue& operator=(const WorkQueue&) = delete;

  // How many threads must call take() so that no kind waits for another.
  [[nodiscard]] std::size_t workers() const;

  void add(const WorkKey& key, Priority priority = Priority::routine);
  // Blocks until a key is due; null when stopped. Call done() afterwards.
  [[nodiscard]] std::optional<WorkKey> take(const std::stop_token& stop);
  [[nodiscard]] std::optional<WorkKey> try_take();
  // Requeues the key as `result` asks. If the key is already waiting, the earlier time counts.
  void done(const WorkKey& key, const ReconcileResult& result);

  // Age of the oldest running cluster reconcile, or 0. For liveness and metrics.
  [[nodiscard]] Duration longest_running() const;

 private:
  std::optional<WorkKey> take_locked();
  Duration publish_locked() const;  // returns longest_running()
  void wake_locked();

  const Clock& clock_;
  mutable std::mutex mutex_;
  std::condition_variable_any changed_;
  std::map<WorkKind, KeyQueue> queues_;
  std::map<NamespacedName, Instant> started_;  // running cluster reconciles
  std::uint64_t changes_ = 0;                  // of anything that take() waits for
  Gauge& depth_;
  Gauge& unfinished_;
  Counter& adds_;
  Counter& retries_;
  Histogram& queue_seconds_;
  Histogram& work_seconds_;
};

}  // namespace aspen::kube
