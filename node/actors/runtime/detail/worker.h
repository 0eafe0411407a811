// A worker runs the turns of the actors that live on it, one at a time, and their timers. Which
// actor is next, when it sleeps and what time it is is decided by the dispatcher that drives it
// (thread_system.h, sim_system.h).
//
// Thread: one; submit() is for the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "node/actors/runtime/detail/mailbox.h"
#include "node/actors/runtime/detail/timer_queue.h"
#include "node/base/time.h"
#include "node/port/poller.h"

namespace aspen::actor {

class System;

// Actors in the order in which they became runnable. Each is in it at most once.
class RunQueue {
 public:
  RunQueue() : ring_(64) {}
  void push(Cell& cell);
  // Precondition: position < size(). Position 0 is the oldest; taking another one moves the oldest
  // into its place.
  [[nodiscard]] Cell& take(std::size_t position) noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

 private:
  [[nodiscard]] Cell*& at(std::size_t position) noexcept {
    return ring_[(first_ + position) & (ring_.size() - 1)];
  }
  std::vector<Cell*> ring_;  // its size is a power of two
  std::size_t first_ = 0;
  std::size_t size_ = 0;
};

class Worker {
 public:
  Worker(System& system, std::uint32_t number) noexcept : system_(system), number_(number) {}
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // The worker whose actors this thread runs; null on other threads.
  [[nodiscard]] static Worker* current() noexcept { return current_; }
  class Scope {
   public:
    explicit Scope(Worker& worker) noexcept : former_(std::exchange(current_, &worker)) {}
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
    ~Scope() { current_ = former_; }

   private:
    Worker* former_;
  };

  void enqueue(Cell& cell) { runnable_.push(cell); }
  // Any thread: the actor has become runnable, and its mailbox has said so to this caller alone.
  void submit(Cell& cell) noexcept;

  // Makes runnable what other threads have submitted.
  void collect() noexcept;
  [[nodiscard]] std::size_t runnable() const noexcept { return runnable_.size(); }
  // One turn. Preconditions: position < runnable(), in a Scope of this worker.
  void run(std::size_t position, std::size_t limit) noexcept;
  // Fires what is due at `now`. Precondition: in a Scope of this worker.
  void fire_timers(Instant now) noexcept;

  [[nodiscard]] TimerQueue& timers() noexcept { return timers_; }
  // The time of the current turn, read once per turn.
  [[nodiscard]] Instant now() noexcept;
  [[nodiscard]] Inbox<Cell>& inbox() noexcept { return inbox_; }
  [[nodiscard]] std::uint32_t number() const noexcept { return number_; }

  // A turn that goes on. `turn` tells it from others; `cell` is whose it is, by its number.
  struct Present {
    std::uint64_t turn;
    std::size_t cell;
  };
  // Any thread.
  [[nodiscard]] std::optional<Present> present() const noexcept;
  // One thread watches how long turns take, and says so here.
  void note_hang(std::uint64_t turn, Instant since) noexcept;
  // Any thread. Since when the present turn is known to go on, if somebody has noted it.
  [[nodiscard]] std::optional<Instant> hangs_since() const noexcept;
  // Who is to be woken when something is submitted to a sleeping worker.
  void set_poller(Poller* poller) noexcept { poller_ = poller; }
  // It is the real thread of an actor with `own_thread`, whose handlers may block.
  void allow_blocking() noexcept { may_block_ = true; }
  [[nodiscard]] bool may_block() const noexcept { return may_block_; }

 private:
  static inline constinit thread_local Worker* current_ = nullptr;

  System& system_;
  RunQueue runnable_;
  TimerQueue timers_;
  Instant now_;
  bool now_known_ = false;
  bool may_block_ = false;
  Tally turns_;  // begun and ended: odd during a turn
  Tally cell_;   // of the last turn
  Tally noted_turn_;
  Tally noted_since_;
  std::uint32_t number_;
  Poller* poller_ = nullptr;
  Inbox<Cell> inbox_;
};

}  // namespace aspen::actor
