// Which worker of a pool takes which job, and which jobs wait, in what order and how long: a value
// without actors, threads and clock. pool.h makes an actor of it.
//
//   add ──> waits for any worker, or for its own ──> next: given to that worker ──> done
//    │        │ too many wait, or for too long
//    └────────┴──> refused
//
// Owner: the Pool. Bounds: PoolOptions::waiting_max jobs wait, jobs_per_worker are with a worker.
// Each call takes a time that grows with the logarithm of both.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/actors/runtime/pool_options.h"
#include "node/actors/runtime/protocol.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::actor {

// One request on its way to a worker.
class PoolJob {
 public:
  PoolJob(Priority urgency, std::optional<std::uint64_t> job_key)
      : priority(urgency), key(job_key) {}
  virtual ~PoolJob() = default;
  PoolJob(const PoolJob&) = delete;
  PoolJob& operator=(const PoolJob&) = delete;
  virtual void refuse(const Error& error) noexcept = 0;

  const Priority priority;
  const std::optional<std::uint64_t> key;
};

class PoolDispatch {
 public:
  using JobPtr = std::unique_ptr<PoolJob>;
  struct Assignment {
    std::size_t worker;
    JobPtr job;
  };

  // Precondition: workers and jobs_per_worker are at least 1.
  explicit PoolDispatch(const PoolOptions& options);

  void add(JobPtr job, Instant now);
  // The next job that a worker can have, with that worker. To be called until there is none, after
  // add(), done() and resize().
  [[nodiscard]] std::optional<Assignment> next();
  // A worker has ended a job with that key.
  void done(std::size_t worker, std::optional<std::uint64_t> key);

  // When expire() has something to do; never() if nobody waits.
  [[nodiscard]] Instant due() const noexcept;
  void expire(Instant now);

  // Workers with numbers from `workers` on get no more jobs, and what waited for them goes to
  // others; a sticky one gets those of its keys until none is left.
  void resize(std::size_t workers);
  // From now on these hold. Precondition: the same routing and jobs_per_worker.
  void tune(const PoolOptions& options);
  // Nothing is with it or waits for it.
  [[nodiscard]] bool idle(std::size_t worker) const noexcept;

  [[nodiscard]] PoolStats stats() const noexcept;

 private:
  static constexpr std::size_t priorities = 4;
  static constexpr std::size_t any = SIZE_MAX;
  using JobId = std::uint64_t;  // grows

  struct Waiting {
    JobPtr job;
    Instant expires;
    std::size_t lane;  // a worker, or `any`
  };
  using Queue = std::map<JobId, Waiting>;
  // In the order in which they will be taken. Ids of jobs that were refused meanwhile are skipped.
  struct Lane {
    std::array<std::deque<JobId>, priorities> ids;
  };
  struct Worker {
    std::size_t jobs = 0;
    Lane own;
    bool called = false;  // is in calls_
  };
  struct Found {
    Queue& queue;
    Queue::iterator at;
  };
  struct Place {
    std::size_t worker;
    std::size_t jobs;  // of the key, with the worker or waiting for it
  };

  [[nodiscard]] Queue& queue_of(Priority priority) noexcept {
    return queues_[static_cast<std::size_t>(priority)];
  }
  [[nodiscard]] bool make_room(Priority priority);
  void refuse(Queue& queue, Queue::iterator at, const Error& error);
  [[nodiscard]] std::size_t route(const PoolJob& job);
  // Where others of that key are, or `any`.
  [[nodiscard]] std::size_t place_of(std::uint64_t key) const;
  void enqueue(JobId id, Waiting& waiting, std::size_t lane);
  // A job is not in the common lane any more.
  void leave_common(const PoolJob& job);
  void trim(Lane& lane, Priority priority);
  [[nodiscard]] std::optional<Found> take_first(Lane& lane);
  [[nodiscard]] std::optional<Assignment> next_own();
  [[nodiscard]] Assignment give(std::size_t worker, const Found& found);
  void set_jobs(std::size_t worker, std::size_t jobs);
  void call(std::size_t worker);
  void forget_key(std::optional<std::uint64_t> key);
  void route_anew();

  PoolOptions options_;
  std::size_t open_;  // workers that get jobs
  std::array<Queue, priorities> queues_;
  std::size_t waiting_ = 0;
  Lane common_;
  std::vector<Worker> workers_;
  std::set<std::pair<std::size_t, std::size_t>> free_;  // jobs and number of those with room
  std::deque<std::size_t> calls_;                       // workers that may take from their own lane
  std::map<std::uint64_t, Place> places_;               // sticky
  std::map<std::uint64_t, std::size_t> unplaced_;       // sticky: jobs in the common lane, by key
  JobId last_id_ = 0;
  std::size_t turn_ = 0;
  PoolStats counts_;
};

}  // namespace aspen::actor
