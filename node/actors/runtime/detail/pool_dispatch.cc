#include "node/actors/runtime/detail/pool_dispatch.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::actor {

namespace {

constexpr Error error_full{Code::overloaded, "the pool's job queue is full"};
constexpr Error error_waited{Code::deadline_before_send,
                             "timed out waiting for a free pool worker"};

}  // namespace

PoolDispatch::PoolDispatch(const PoolOptions& options) : options_(options), open_(0) {
  ASPEN_ASSERT(options.workers > 0);
  ASPEN_ASSERT(options.jobs_per_worker > 0);
  resize(options.workers);
}

void PoolDispatch::tune(const PoolOptions& options) {
  ASPEN_ASSERT(options.routing == options_.routing);
  ASPEN_ASSERT(options.jobs_per_worker == options_.jobs_per_worker);
  options_ = options;
}

// ---- in

void PoolDispatch::add(JobPtr job, Instant now) {
  ASPEN_ASSERT(job != nullptr);
  const Priority priority = job->priority;
  const bool waits = free_.empty() || waiting_ > 0;
  if (waits && waiting_ >= options_.waiting_max && !make_room(priority)) {
    ++counts_.refused;
    return job->refuse(error_full);
  }
  const JobId id = ++last_id_;
  const auto at =
      queue_of(priority).emplace(id, Waiting{std::move(job), now + options_.waiting_time_max, any});
  ++waiting_;
  Waiting& waiting = at.first->second;
  enqueue(id, waiting, route(*waiting.job));
}

// By refusing another one, if that is what the options say.
bool PoolDispatch::make_room(Priority priority) {
  if (options_.when_full == OverflowStrategy::reject_new) return false;
  for (std::size_t lowest = priorities; lowest-- > static_cast<std::size_t>(priority);) {
    Queue& queue = queues_[lowest];
    if (queue.empty()) continue;
    ++counts_.refused;
    refuse(queue, queue.begin(), error_full);
    return true;
  }
  return false;
}

void PoolDispatch::refuse(Queue& queue, Queue::iterator at, const Error& error) {
  ASPEN_ASSERT(waiting_ > 0);
  const JobPtr job = std::move(at->second.job);
  const std::size_t lane = at->second.lane;
  queue.erase(at);
  --waiting_;
  if (lane == any) leave_common(*job);
  if (options_.routing == Routing::sticky && lane != any) forget_key(job->key);
  // Its lane must not fill with the ids of those that are gone.
  trim(lane == any ? common_ : workers_[lane].own, job->priority);
  job->refuse(error);
}

std::size_t PoolDispatch::route(const PoolJob& job) {
  switch (options_.routing) {
    case Routing::least_busy:
      return any;
    case Routing::round_robin:
      return turn_++ % open_;
    case Routing::by_key:
      return job.key ? *job.key % open_ : any;
    case Routing::sticky:
      // Behind those of its key that no worker has yet: jobs of a key keep their order.
      return !job.key || unplaced_.contains(*job.key) ? any : place_of(*job.key);
  }
  ASPEN_UNREACHABLE();
}

std::size_t PoolDispatch::place_of(std::uint64_t key) const {
  const auto place = places_.find(key);
  return place == places_.end() ? any : place->second.worker;
}

void PoolDispatch::enqueue(JobId id, Waiting& waiting, std::size_t lane) {
  waiting.lane = lane;
  const bool sticks = options_.routing == Routing::sticky && waiting.job->key;
  if (sticks) ++(lane == any ? unplaced_[*waiting.job->key] : places_.at(*waiting.job->key).jobs);
  Lane& ids_of = lane == any ? common_ : workers_[lane].own;
  std::deque<JobId>& ids = ids_of.ids[static_cast<std::size_t>(waiting.job->priority)];
  // A sticky one may come from the common lane after younger ones of other keys.
  ids.insert(std::ranges::upper_bound(ids, id), id);
  if (lane != any) call(lane);
}

void PoolDispatch::leave_common(const PoolJob& job) {
  if (options_.routing != Routing::sticky || !job.key) return;
  const auto unplaced = unplaced_.find(*job.key);
  ASPEN_ASSERT(unplaced != unplaced_.end());
  if (--unplaced->second == 0) unplaced_.erase(unplaced);
}

// ---- out

// Forgets the ids before the first job that still waits.
void PoolDispatch::trim(Lane& lane, Priority priority) {
  std::deque<JobId>& ids = lane.ids[static_cast<std::size_t>(priority)];
  while (!ids.empty() && !queue_of(priority).contains(ids.front())) ids.pop_front();
}

// Takes the id of the job that is to be done first out of the lane.
std::optional<PoolDispatch::Found> PoolDispatch::take_first(Lane& lane) {
  for (std::size_t i = 0; i < priorities; ++i) {
    const auto priority = static_cast<Priority>(i);
    trim(lane, priority);
    if (lane.ids[i].empty()) continue;
    const JobId id = lane.ids[i].front();
    lane.ids[i].pop_front();
    return Found{queue_of(priority), queue_of(priority).find(id)};
  }
  return std::nullopt;
}

std::optional<PoolDispatch::Assignment> PoolDispatch::next() {
  while (true) {
    if (auto own = next_own()) return own;
    if (free_.empty()) return std::nullopt;
    const auto found = take_first(common_);
    if (!found) return std::nullopt;
    const PoolJob& job = *found->at->second.job;
    leave_common(job);
    // Others of its key may have been given to a worker since it came.
    const bool sticks = options_.routing == Routing::sticky && job.key;
    const std::size_t place = sticks ? place_of(*job.key) : any;
    if (place == any) return give(free_.begin()->second, *found);
    enqueue(found->at->first, found->at->second, place);
  }
}

std::optional<PoolDispatch::Assignment> PoolDispatch::next_own() {
  for (; !calls_.empty(); calls_.pop_front()) {
    const std::size_t number = calls_.front();
    Worker& worker = workers_[number];
    if (worker.jobs < options_.jobs_per_worker) {
      if (const auto found = take_first(worker.own)) return give(number, *found);
    }
    worker.called = false;
  }
  return std::nullopt;
}

PoolDispatch::Assignment PoolDispatch::give(std::size_t worker, const Found& found) {
  ASPEN_ASSERT(waiting_ > 0);
  ASPEN_ASSERT(workers_[worker].jobs < options_.jobs_per_worker);
  const bool from_common = found.at->second.lane == any;
  Assignment assignment{worker, std::move(found.at->second.job)};
  found.queue.erase(found.at);
  --waiting_;
  ++counts_.working;
  set_jobs(worker, workers_[worker].jobs + 1);
  const std::optional<std::uint64_t> key = assignment.job->key;
  if (options_.routing == Routing::sticky && from_common && key) {
    places_.emplace(*key, Place{worker, 1});
  }
  return assignment;
}

void PoolDispatch::done(std::size_t worker, std::optional<std::uint64_t> key) {
  ASPEN_ASSERT(workers_[worker].jobs > 0);
  ASPEN_ASSERT(counts_.working > 0);
  --counts_.working;
  ++counts_.done;
  set_jobs(worker, workers_[worker].jobs - 1);
  if (options_.routing == Routing::sticky) forget_key(key);
  call(worker);
}

void PoolDispatch::forget_key(std::optional<std::uint64_t> key) {
  if (!key) return;
  const auto place = places_.find(*key);
  ASPEN_ASSERT(place != places_.end());
  if (--place->second.jobs == 0) places_.erase(place);
}

// ---- workers

void PoolDispatch::set_jobs(std::size_t worker, std::size_t jobs) {
  free_.erase({workers_[worker].jobs, worker});
  workers_[worker].jobs = jobs;
  if (worker < open_ && jobs < options_.jobs_per_worker) free_.emplace(jobs, worker);
}

void PoolDispatch::call(std::size_t worker) {
  if (std::exchange(workers_[worker].called, true)) return;
  calls_.push_back(worker);
}

void PoolDispatch::resize(std::size_t workers) {
  ASPEN_ASSERT(workers > 0);
  if (workers_.size() < workers) workers_.resize(workers);
  open_ = workers;
  counts_.workers = workers;
  for (std::size_t i = 0; i < workers_.size(); ++i) set_jobs(i, workers_[i].jobs);
  if (options_.routing == Routing::round_robin || options_.routing == Routing::by_key) route_anew();
}

// What waits for workers, in the order in which it came.
void PoolDispatch::route_anew() {
  common_ = Lane();
  for (Worker& worker : workers_) worker.own = Lane();
  std::map<JobId, Waiting*> all;
  for (Queue& queue : queues_) {
    for (auto& [id, waiting] : queue) all.emplace(id, &waiting);
  }
  for (const auto& [id, waiting] : all) enqueue(id, *waiting, route(*waiting->job));
}

bool PoolDispatch::idle(std::size_t worker) const noexcept {
  const auto& ids = workers_[worker].own.ids;
  return workers_[worker].jobs == 0 &&
         std::ranges::all_of(ids, [](const auto& each) { return each.empty(); });
}

// ---- time

Instant PoolDispatch::due() const noexcept {
  Instant first = Instant::never();
  for (const Queue& queue : queues_) {
    if (!queue.empty()) first = std::min(first, queue.begin()->second.expires);
  }
  return first;
}

void PoolDispatch::expire(Instant now) {
  for (Queue& queue : queues_) {
    while (!queue.empty() && queue.begin()->second.expires <= now) {
      ++counts_.expired;
      refuse(queue, queue.begin(), error_waited);
    }
  }
}

PoolStats PoolDispatch::stats() const noexcept {
  PoolStats stats = counts_;
  stats.waiting = waiting_;
  return stats;
}

}  // namespace aspen::actor
