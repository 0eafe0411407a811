// Actors in one thread, with virtual time and a seeded order: the same seed replays a run exactly.
// A SimWorld holds the time, the events of what surrounds the actors (network, disk), and any
// number of SimSystems, one per node. Handling takes no virtual time: the world moves on to the
// next timer or event when no actor is runnable.
//
// A system can be paused, as a stopped machine is. It can also have more than one worker, for the
// actors that block on a disk in production: a turn of such a worker then begins a while after its
// actor became runnable, and until then it takes messages like an actor that is blocked.
//
// Thread: one. Calls from outside an actor, such as tell in an event, are fine at any time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "node/actors/runtime/system.h"
#include "node/base/prng.h"
#include "node/base/time.h"
#include "node/port/clock.h"
#include "node/port/poller.h"

namespace aspen::actor {

class SimSystem;

// The workers of a SimSystem. `delay` says how long a worker, by number, blocks before its next
// turn; empty: never. The threads that actors have of their own count on from `count`.
struct SimWorkers {
  std::size_t count = 1;
  std::function<Duration(std::size_t worker)> delay = {};
};

class SimWorld final : public Clock {
 public:
  explicit SimWorld(std::uint64_t seed);
  SimWorld(const SimWorld&) = delete;
  SimWorld& operator=(const SimWorld&) = delete;
  // Precondition: its systems are gone.
  ~SimWorld() override;

  [[nodiscard]] Instant now() const noexcept override { return now_; }
  // Civil time runs along, from a fixed date.
  [[nodiscard]] WallTime wall() const noexcept override;

  // Calls `event` at `at`, or as the next event if that has passed. Events of one instant run in
  // the order in which they were scheduled. Not cancellable: an event that may be stale checks for
  // it.
  void schedule(Instant at, std::function<void()> event);

  // One message of an actor chosen by the seed, or else the next timers or event. False if there is
  // nothing left to do.
  bool step();
  // Runs what is runnable now; time stands still.
  void run_until_idle();
  // Runs until that instant, which becomes the time.
  void run_until(Instant at);
  void run_for(SaturatedDuration duration) { run_until(now_ + duration); }

  // A stream of random numbers for what surrounds the actors.
  [[nodiscard]] Prng split_prng(std::string_view name) const { return prng_.split(name); }

 private:
  friend class SimSystem;
  struct Event {
    Instant at;
    std::uint64_t sequence;
    std::size_t call;  // in calls_
  };
  // What a system has to do, or several together.
  struct Outlook {
    std::size_t runnable = 0;         // actors that may have a turn now
    Instant next = Instant::never();  // of a timer, or of a turn that waits
  };
  void attach(SimSystem& system);
  void detach(SimSystem& system) noexcept;
  // That of all systems. Looks at those that have changed.
  [[nodiscard]] const Outlook& look();
  void look_at(std::size_t place);
  void plant();
  // The system that has the actor at this position among all that are runnable; the position
  // becomes the one within that system.
  [[nodiscard]] SimSystem& find_runnable(std::size_t& position) const;
  // The first system, from this place on, for which something is due now; none: systems_.size().
  [[nodiscard]] std::size_t find_due(std::size_t from) const;
  // Runs one turn of up to `limit` messages (0: the seed decides); false if no actor is runnable.
  bool run_one(std::size_t limit);
  // The next timers or event, if they are due by `last`; false if none is.
  bool fire_next(Instant last);

  Prng prng_;
  Prng choice_;
  Instant now_{};
  std::uint64_t sequence_ = 0;
  std::uint64_t turns_now_ = 0;
  std::vector<Event> events_;  // a heap
  std::vector<std::function<void()>> calls_;
  std::vector<std::size_t> free_calls_;
  std::vector<SimSystem*> systems_;
  // A binary tree: the leaf of the system at place p is leaves_ + p, the parent of i is i / 2.
  std::vector<Outlook> tree_;
  std::size_t leaves_ = 0;
  std::vector<std::size_t> changed_;  // places
};

class SimSystem final : public System {
 public:
  // `options.workers` counts as 1: SimWorkers says how many.
  SimSystem(SystemOptions options, SimWorld& world, SimWorkers workers = {});
  // A world of its own with the options' seed.
  explicit SimSystem(const SystemOptions& options = {});
  // Crashes what still runs.
  ~SimSystem() override;

  // Starts an ordered stop of the tree; stopped() tells when it is done.
  void stop() { stop_root(); }
  [[nodiscard]] bool stopped() const noexcept { return stopped_; }
  // Ends all actors at once, without hooks, as a process dies. Refs stay valid and find nobody.
  void crash();

  // No actor has a turn and no timer fires; messages wait. Time goes on, as for a stopped machine.
  void pause() noexcept { set_paused(true); }
  void resume() noexcept { set_paused(false); }
  [[nodiscard]] bool paused() const noexcept { return paused_; }
  // Workers that block wait no longer.
  void unblock() noexcept;
  // Pauses it after so many more turns, wherever they leave its actors, and calls `then`.
  // Precondition: turns > 0.
  void pause_after(std::uint64_t turns, std::function<void()> then);

  [[nodiscard]] SimWorld& world() noexcept { return world_; }
  [[nodiscard]] Instant now() const noexcept override { return world_.now(); }
  // The world's, for tests of one system.
  void schedule(Instant at, std::function<void()> event) { world_.schedule(at, std::move(event)); }
  bool step() { return world_.step(); }
  void run_until_idle() { world_.run_until_idle(); }
  void run_until(Instant at) { world_.run_until(at); }
  void run_for(SaturatedDuration duration) { world_.run_for(duration); }

 private:
  friend class SimWorld;
  // What the world asks a worker for after each turn. It is looked up again when that has changed.
  struct Outlook {
    std::size_t runnable = 0;            // actors that may have a turn now
    Instant next = Instant::never();     // of its next timer, or of a turn that waits
    Instant blocked = Instant::never();  // until then; never(): no turn is waited for
    bool awake = true;                   // others may have handed it actors
  };
  // Notes that a worker was handed an actor.
  class Waker final : public Poller {
   public:
    Waker(SimSystem& system, std::size_t number) noexcept : system_(system), number_(number) {}
    // Time is the world's: a worker never waits in here.
    void wait(Duration longest) override;
    void wake() noexcept override;

   private:
    SimSystem& system_;
    std::size_t number_;
  };

  void attach();
  void on_root_ended() noexcept override { stopped_ = true; }
  void on_worker_made(Worker& made) override;
  [[nodiscard]] bool wait(ThreadGate& gate, Duration timeout) override;
  void set_paused(bool paused) noexcept;
  void touch(std::size_t number) noexcept {
    touched_ |= std::uint64_t{1} << number;
    if (!std::exchange(noted_, true)) world_.changed_.push_back(place_);
  }
  void touch_all() noexcept;
  // How many actors may have a turn now. A worker that blocks begins its wait.
  [[nodiscard]] std::size_t runnable() {
    if (paused_) return 0;
    if (touched_ != 0) look();
    return runnable_;
  }
  // The time of its next timer, or of a turn that waits.
  [[nodiscard]] Instant next();
  void look();
  void look_at(std::size_t number);
  void run(std::size_t position, std::size_t limit);
  // False if no timer was due.
  bool fire_timers();

  std::unique_ptr<SimWorld> own_world_;
  SimWorld& world_;
  std::function<Duration(std::size_t)> delay_;
  std::deque<Waker> wakers_;
  std::vector<Outlook> outlooks_;    // by worker
  std::size_t runnable_ = 0;         // of all workers
  Instant next_ = Instant::never();  // of all workers
  bool next_known_ = false;
  std::uint64_t touched_ = 0;  // bits of the workers that have changed since the last look
  std::size_t place_ = 0;      // in the world
  bool noted_ = false;         // the world is to look at it
  bool stopped_ = false;
  bool paused_ = false;
  std::uint64_t turns_left_ = 0;  // until it is paused; 0: no end
  std::function<void()> then_;
};

}  // namespace aspen::actor
