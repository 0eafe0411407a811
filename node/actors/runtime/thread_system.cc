#include "node/actors/runtime/thread_system.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <random>
#include <system_error>

#include "node/actors/runtime/detail/thread_poller.h"
#include "node/actors/runtime/failure_log.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/port/thread_name.h"

namespace aspen::actor {

namespace {

// A sleep ends now and then even without a reason, so that a lost wake would cost time, not life.
constexpr Duration sleep_longest = std::chrono::seconds(1);
constexpr Duration stop_deadline_default = std::chrono::seconds(1);
constexpr int polls_between_looks = 16;  // of an idle worker that does not sleep yet
// Beyond what a handler that looks at Context::stop_wanted() takes.
constexpr Duration stuck_after = std::chrono::seconds(1);
constexpr Duration hang_after_default = std::chrono::seconds(10);
constexpr Duration period_shared_max = std::chrono::milliseconds(100);

class MachineClock final : public Clock {
 public:
  [[nodiscard]] Instant now() const noexcept override {
    return Instant{std::chrono::steady_clock::now().time_since_epoch().count()};
  }
  [[nodiscard]] WallTime wall() const noexcept override {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return WallTime{std::chrono::duration_cast<Duration>(now).count()};
  }
};

[[nodiscard]] ThreadOptions told_on_stderr() {
  ThreadOptions options;
  options.system.workers =
      std::clamp<std::size_t>(std::thread::hardware_concurrency(), 1, limits::workers_max / 2);
  ASPEN_ASSERT(options.system.workers >= 1);
  ASPEN_ASSERT(options.system.workers <= limits::workers_max);
  options.system.seed = std::random_device()();
  options.hang_after = hang_after_default;
  options.on_hang = [](const HangEvent& note) {
    const std::string who = note.name.empty() ? std::string(note.type) : note.name;
    std::fprintf(stderr, "actor %s: a handler has not returned for %.0f s\n", who.c_str(),
                 std::chrono::duration<double>(note.time).count());
  };
  return options;
}

}  // namespace

struct ThreadSystem::Signals {
  std::atomic<bool> exit{false};
  std::mutex mutex;
  std::condition_variable changed;
  bool started = false;
  bool root_ended = false;
  std::size_t threads_running = 0;
};

const Clock& machine_clock() noexcept {
  static const MachineClock clock;
  return clock;
}

ThreadSystem::ThreadSystem() : ThreadSystem(told_on_stderr()) {
  start();
}

ThreadSystem::ThreadSystem(ThreadOptions options, const Clock& clock)
    : System(with_failure_log(std::move(options.system))),
      clock_(clock),
      spin_(options.spin),
      on_stuck_(std::move(options.on_stuck)),
      hang_after_(options.hang_after),
      on_hang_(std::move(options.on_hang)),
      signals_(std::make_unique<Signals>()) {
  options.pollers.resize(workers(), nullptr);
  for (std::size_t i = options.names.size(); i < workers(); ++i) {
    options.names.push_back("worker-" + std::to_string(i));
  }
  for (std::size_t i = 0; i < workers(); ++i) {
    add_lane(worker(i), options.pollers[i], std::move(options.names[i]));
  }
}

ThreadSystem::~ThreadSystem() {
  ASPEN_ASSERT(Worker::current() == nullptr);
  static_cast<void>(stop(stop_deadline_default));
}

void ThreadSystem::add_lane(Worker& worker, Poller* poller, std::string name) {
  if (poller == nullptr) {
    own_pollers_.push_back(std::make_unique<ThreadPoller>());
    poller = own_pollers_.back().get();
  }
  ASPEN_ASSERT(lanes_.size() == worker.number());
  worker.set_poller(poller);
  lanes_.push_back({worker, *poller, std::move(name)});
}

void ThreadSystem::run(const Lane& lane) {
  ASPEN_ASSERT(signals_->started);
  threads_.emplace_back([this, lane] {
    name_this_thread(lane.name);
    work(lane.worker, lane.poller);
  });
  ++signals_->threads_running;  // the lock keeps it from ending before
}

void ThreadSystem::start() {
  const std::lock_guard<std::mutex> lock(signals_->mutex);
  ASPEN_ASSERT(!std::exchange(signals_->started, true));
  for (const Lane& lane : lanes_) run(lane);
  if (on_hang_ && hang_after_ > Duration::zero()) watcher_ = std::thread([this] { watch_turns(); });
}

void ThreadSystem::on_worker_made(Worker& made) {
  ASPEN_ASSERT(made.number() > 0);
  const std::lock_guard<std::mutex> lock(signals_->mutex);
  made.allow_blocking();
  add_lane(made, nullptr, "own-" + std::to_string(made.number()));
  if (!signals_->started || signals_->exit.load()) return;
  try {
    run(lanes_.back());
  } catch (const std::system_error&) {
    lanes_.pop_back();
    own_pollers_.pop_back();
    throw;
  }
}

Instant ThreadSystem::first_firing(Instant at, Duration period) const noexcept {
  ASPEN_ASSERT(period >= Duration::zero());
  if (period == Duration::zero() || period > period_shared_max) return at;
  const std::int64_t late = at.ns % period.count();
  return late == 0 ? at : at + (period - Duration(late));
}

bool ThreadSystem::wait(ThreadGate& gate, Duration timeout) {
  ASPEN_ASSERT(Worker::current() == nullptr || Worker::current()->may_block());
  return gate.wait_for(timeout);
}

Result<void> ThreadSystem::stop(SaturatedDuration deadline) {
  if (Worker::current() != nullptr) {
    return fail(Code::unsupported, "a handler cannot stop a system: call stop() outside of actors");
  }
  bool in_time = true;
  {
    std::unique_lock<std::mutex> lock(signals_->mutex);
    if (signals_->started && !signals_->exit.load()) {
      stop_root();
      in_time = signals_->changed.wait_for(lock, deadline, [this] { return signals_->root_ended; });
    }
    signals_->exit.store(true);
    for (const Lane& lane : lanes_) lane.poller.wake();
  }
  signals_->changed.notify_all();
  if (watcher_.joinable()) watcher_.join();
  join();
  crash_all();
  if (!in_time) return fail(Code::timed_out, "actors did not stop in time");
  return {};
}

void ThreadSystem::join() noexcept {
  std::vector<std::thread> threads;
  {
    std::unique_lock<std::mutex> lock(signals_->mutex);
    const bool returned = signals_->changed.wait_for(
        lock, stuck_after, [this] { return signals_->threads_running == 0; });
    threads.swap(threads_);  // no more are started
    lock.unlock();
    if (!returned && on_stuck_) on_stuck_();
  }
  for (std::thread& thread : threads) thread.join();
  ASPEN_ASSERT(signals_->threads_running == 0);
}

void ThreadSystem::watch_turns() {
  ASPEN_ASSERT(hang_after_ > Duration::zero());
  name_this_thread("turns");
  const Duration pause = pause_between_looks();
  std::vector<Lane> watched;
  std::unique_lock<std::mutex> lock(signals_->mutex);
  while (!signals_->changed.wait_for(lock, pause, [this] { return signals_->exit.load(); })) {
    while (watched.size() < lanes_.size()) watched.push_back(lanes_[watched.size()]);
    // Lock order: resident() takes the system's lock, which a spawn holds while it takes this one.
    lock.unlock();
    const Instant at = clock_.now();
    for (Lane& lane : watched) look_at_turn(lane, at);
    lock.lock();
  }
}

Duration ThreadSystem::pause_between_looks() const noexcept {
  return std::clamp<Duration>(hang_after_ / 8, std::chrono::milliseconds(1),
                              std::chrono::seconds(5));
}

void ThreadSystem::look_at_turn(Lane& lane, Instant at) {
  ASPEN_ASSERT(on_hang_ != nullptr);
  const std::optional<Worker::Present> present = lane.worker.present();
  if (!present) return;
  if (std::exchange(lane.seen_turn, present->turn) != present->turn) {
    lane.seen_at = at;
    lane.looks = 0;
    lane.told = false;
    return;
  }
  ++lane.looks;
  ASPEN_ASSERT(at >= lane.seen_at);
  lane.worker.note_hang(present->turn, lane.seen_at);
  if (lane.told) return;
  const std::optional<Resident> who = resident(present->cell);
  if (!who) return;
  const bool has_own_thread = lane.worker.number() >= shared_workers();
  const bool free = has_own_thread && who->hang_after == Duration::zero();
  const Duration longest = who->hang_after > Duration::zero() ? who->hang_after : hang_after_;
  // Time alone would prove nothing: the whole process may have been stopped, or its machine.
  if (free || lane.looks * pause_between_looks() < longest) return;
  lane.told = true;
  on_hang_({who->name, who->type, at - lane.seen_at});
}

void ThreadSystem::on_root_ended() noexcept {
  {
    const std::lock_guard<std::mutex> lock(signals_->mutex);
    ASPEN_ASSERT(!signals_->root_ended);
    signals_->root_ended = true;
  }
  signals_->changed.notify_all();
}

void ThreadSystem::work(Worker& own, Poller& poller) noexcept {
  const Worker::Scope scope(own);
  ASPEN_ASSERT(Worker::current() == &own);
  std::size_t turns = 0;
  while (!signals_->exit.load(std::memory_order_relaxed)) {
    own.collect();
    if (own.runnable() > 0 && turns < limits::turns_between_polls_max) {
      own.run(0, limits::turn_messages_max);
      ++turns;
      continue;
    }
    turns = 0;
    own.fire_timers(clock_.now());
    if (own.runnable() > 0 || own.inbox().arrived()) {
      poller.wait(Duration::zero());
    } else {
      sleep(own, poller);
    }
  }
  const std::lock_guard<std::mutex> lock(signals_->mutex);
  ASPEN_ASSERT(signals_->threads_running > 0);
  --signals_->threads_running;
  signals_->changed.notify_all();
}

void ThreadSystem::sleep(Worker& own, Poller& poller) noexcept {
  ASPEN_ASSERT(own.runnable() == 0);
  Instant now = clock_.now();
  const Instant spin_end = now + spin_;
  while (now < spin_end) {
    poller.wait(Duration::zero());
    if (own.runnable() > 0 || own.timers().next() <= now) return;
    // Most often it is another worker that has something, and that is the cheapest to look at.
    for (int i = 0; i < polls_between_looks; ++i) {
      if (own.inbox().poll()) return;
    }
    now = clock_.now();
  }
  if (!own.inbox().fall_asleep()) return;
  const Instant next = own.timers().next();
  const Duration longest = next == Instant::never() ? sleep_longest : next - now;
  poller.wait(std::clamp(longest, Duration::zero(), sleep_longest));
  own.inbox().awake();
}

}  // namespace aspen::actor
