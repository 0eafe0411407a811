#include "node/actors/runtime/sim_system.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "node/actors/runtime/failure_log.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::actor {

namespace {

constexpr WallTime epoch{1'700'000'000'000'000'000};

[[nodiscard]] SystemOptions with_workers(SystemOptions options, std::size_t count) {
  options.workers = count;
  return options;
}

constexpr auto fires_later = [](const auto& a, const auto& b) {
  return a.at != b.at ? a.at > b.at : a.sequence > b.sequence;
};

}  // namespace

SimWorld::SimWorld(std::uint64_t seed) : prng_(seed), choice_(prng_.split("choice")) {
  plant();
}

SimWorld::~SimWorld() {
  ASPEN_ASSERT(systems_.empty());
}

WallTime SimWorld::wall() const noexcept {
  return epoch + (now_ - Instant{});
}

void SimWorld::attach(SimSystem& system) {
  systems_.push_back(&system);
  plant();
}

void SimWorld::detach(SimSystem& system) noexcept {
  const auto erased = std::erase(systems_, &system);
  ASPEN_ASSERT(erased == 1);
  plant();
}

// All systems are looked at anew.
void SimWorld::plant() {
  leaves_ = std::bit_ceil(std::max<std::size_t>(1, systems_.size()));
  tree_.assign(2 * leaves_, Outlook());
  changed_.clear();
  for (std::size_t place = 0; place < systems_.size(); ++place) {
    systems_[place]->place_ = place;
    systems_[place]->noted_ = true;
    changed_.push_back(place);
  }
}

void SimWorld::look_at(std::size_t place) {
  ASPEN_ASSERT(place < systems_.size());
  SimSystem& system = *systems_[place];
  ASPEN_ASSERT(system.noted_ && system.place_ == place);
  system.noted_ = false;
  const std::size_t runnable = system.runnable();
  tree_[leaves_ + place] = {runnable, system.next()};
  for (std::size_t i = (leaves_ + place) / 2; i > 0; i /= 2) {
    const Outlook& left = tree_[2 * i];
    const Outlook& right = tree_[2 * i + 1];
    tree_[i] = {left.runnable + right.runnable, std::min(left.next, right.next)};
  }
}

const SimWorld::Outlook& SimWorld::look() {
  // In the order of the systems, as looking may draw random numbers.
  if (changed_.size() > 1) std::ranges::sort(changed_);
  for (std::size_t i = 0; i < changed_.size(); ++i) look_at(changed_[i]);
  changed_.clear();
  return tree_[1];
}

SimSystem& SimWorld::find_runnable(std::size_t& position) const {
  ASPEN_ASSERT(position < tree_[1].runnable);
  std::size_t at = 1;
  while (at < leaves_) {
    at *= 2;
    if (position < tree_[at].runnable) continue;
    position -= tree_[at].runnable;
    ++at;
  }
  ASPEN_ASSERT(at - leaves_ < systems_.size());
  return *systems_[at - leaves_];
}

std::size_t SimWorld::find_due(std::size_t from) const {
  std::size_t at = leaves_ + from;
  if (from >= systems_.size()) return systems_.size();
  // Up, and to the right, until something is due; then down to the first one.
  while (tree_[at].next > now_) {
    while ((at & 1U) == 1) at /= 2;
    if (at == 0) return systems_.size();
    ++at;
  }
  while (at < leaves_) at = tree_[2 * at].next <= now_ ? 2 * at : 2 * at + 1;
  ASPEN_ASSERT(at - leaves_ >= from);
  return at - leaves_;
}

void SimWorld::schedule(Instant at, std::function<void()> event) {
  ASPEN_ASSERT(event != nullptr);
  std::size_t call = calls_.size();
  if (free_calls_.empty()) {
    calls_.push_back(std::move(event));
  } else {
    call = free_calls_.back();
    free_calls_.pop_back();
    calls_[call] = std::move(event);
  }
  events_.push_back({std::max(at, now_), sequence_++, call});
  std::push_heap(events_.begin(), events_.end(), fires_later);
}

bool SimWorld::run_one(std::size_t limit) {
  ASPEN_ASSERT(limit <= limits::turn_messages_max);
  const std::size_t all = look().runnable;
  if (all == 0) return false;
  ++turns_now_;
  ASPEN_ASSERT(turns_now_ <= limits::sim_turns_per_instant_max);  // else a livelock
  std::size_t position = choice_.below(all);
  if (limit == 0) limit = 1 + choice_.below(limits::turn_messages_max);
  find_runnable(position).run(position, limit);
  return true;
}

bool SimWorld::fire_next(Instant last) {
  ASPEN_ASSERT(last >= now_);
  const Instant turn = look().next;
  const Instant at = events_.empty() ? turn : std::min(turn, events_.front().at);
  if (at == Instant::never() || at > last) return false;
  if (at > now_) {
    now_ = at;
    turns_now_ = 0;
  }
  if (turn <= now_) {
    bool fired = false;
    for (std::size_t due = find_due(0); due < systems_.size(); due = find_due(due + 1)) {
      fired = systems_[due]->fire_timers() || fired;
      static_cast<void>(look());
    }
    // A turn that was waited for comes before the events of that instant.
    if (fired || look().runnable > 0) return true;
  }
  ASPEN_ASSERT(!events_.empty());
  std::pop_heap(events_.begin(), events_.end(), fires_later);
  const std::size_t number = events_.back().call;
  events_.pop_back();
  const std::function<void()> call = std::exchange(calls_[number], nullptr);
  free_calls_.push_back(number);
  call();
  return true;
}

bool SimWorld::step() {
  return run_one(1) || fire_next(Instant::never());
}

void SimWorld::run_until_idle() {
  while (run_one(0)) {
    // Bounded by the livelock check.
  }
}

void SimWorld::run_until(Instant at) {
  ASPEN_ASSERT(at >= now_);
  do {
    run_until_idle();
  } while (fire_next(at));
  if (at > now_) turns_now_ = 0;
  now_ = at;
}

SimSystem::SimSystem(SystemOptions options, SimWorld& world, SimWorkers workers)
    : System(with_workers(with_failure_log(std::move(options)), workers.count)),
      world_(world),
      delay_(std::move(workers.delay)) {
  attach();
}

SimSystem::SimSystem(const SystemOptions& options)
    : System(with_workers(with_failure_log(options), 1)),
      own_world_(std::make_unique<SimWorld>(options.seed)),
      world_(*own_world_) {
  attach();
}

SimSystem::~SimSystem() {
  crash();
  world_.detach(*this);
}

void SimSystem::attach() {
  static_assert(limits::workers_max <= 64);  // bits of touched_
  for (std::size_t i = 0; i < workers(); ++i) on_worker_made(worker(i));
  world_.attach(*this);
}

void SimSystem::on_worker_made(Worker& made) {
  ASPEN_ASSERT(wakers_.size() == made.number());
  outlooks_.resize(made.number() + 1);
  made.set_poller(&wakers_.emplace_back(*this, made.number()));
  touch(made.number());
}

// The world goes on meanwhile.
bool SimSystem::wait(ThreadGate& gate, Duration timeout) {
  ASPEN_ASSERT(Worker::current() == nullptr || Worker::current()->may_block());
  const Instant deadline = now() + timeout;
  while (!gate.is_open() && (world_.run_one(1) || world_.fire_next(deadline))) {
  }
  if (!gate.is_open()) world_.run_until(deadline);
  return gate.is_open();
}

void SimSystem::crash() {
  crash_all();
  touch_all();
}

void SimSystem::set_paused(bool paused) noexcept {
  paused_ = paused;
  touch_all();
}

void SimSystem::unblock() noexcept {
  for (Outlook& own : outlooks_) {
    if (own.blocked != Instant::never()) own.blocked = now();
  }
  touch_all();
}

void SimSystem::pause_after(std::uint64_t turns, std::function<void()> then) {
  ASPEN_ASSERT(turns > 0);
  ASPEN_ASSERT(then != nullptr);
  turns_left_ = turns;
  then_ = std::move(then);
}

void SimSystem::Waker::wait(Duration /*longest*/) {
  ASPEN_UNREACHABLE();
}

void SimSystem::Waker::wake() noexcept {
  system_.outlooks_[number_].awake = true;
  system_.touch(number_);
}

void SimSystem::touch_all() noexcept {
  for (std::size_t i = 0; i < workers(); ++i) touch(i);
}

void SimSystem::look() {
  for (; touched_ != 0; touched_ &= touched_ - 1) {
    look_at(static_cast<std::size_t>(std::countr_zero(touched_)));
  }
}

Instant SimSystem::next() {
  if (paused_) return Instant::never();
  if (touched_ != 0) look();
  if (!next_known_) {
    next_ = Instant::never();
    for (const Outlook& own : outlooks_) next_ = std::min(next_, own.next);
    next_known_ = true;
  }
  return next_;
}

void SimSystem::look_at(std::size_t number) {
  ASPEN_ASSERT(!paused_);
  Worker& worker = this->worker(number);
  Outlook& own = outlooks_[number];
  if (std::exchange(own.awake, false)) {
    worker.collect();
    const bool asleep = worker.inbox().fall_asleep();
    ASPEN_ASSERT(asleep);  // there is one thread
  }
  runnable_ -= own.runnable;
  own.runnable = worker.runnable();
  if (own.runnable == 0 || delay_ == nullptr) {
    own.blocked = Instant::never();
  } else if (own.blocked == Instant::never()) {
    own.blocked = now() + delay_(number);
  }
  if (own.blocked != Instant::never() && own.blocked > now()) own.runnable = 0;
  runnable_ += own.runnable;
  own.next = std::min(own.blocked, worker.timers().next());
  next_known_ = false;
}

void SimSystem::run(std::size_t position, std::size_t limit) {
  ASPEN_ASSERT(!paused_);
  ASPEN_ASSERT(position < runnable_);
  std::size_t number = 0;
  for (; position >= outlooks_[number].runnable; ++number) position -= outlooks_[number].runnable;
  outlooks_[number].blocked = Instant::never();
  touch(number);
  {
    const Worker::Scope scope(worker(number));
    worker(number).run(position, limit);
  }
  if (turns_left_ == 0 || --turns_left_ > 0) return;
  pause();
  const std::function<void()> then = std::exchange(then_, nullptr);
  then();
}

bool SimSystem::fire_timers() {
  if (next() > now()) return false;
  bool fired = false;
  for (std::size_t i = 0; i < workers(); ++i) {
    if (outlooks_[i].next > now()) continue;
    touch(i);
    if (worker(i).timers().next() > now()) continue;
    const Worker::Scope scope(worker(i));
    worker(i).fire_timers(now());
    fired = true;
  }
  return fired;
}

}  // namespace aspen::actor
