// Timers of the actors of one worker; timer.h says what they promise.
//
// Thread: the worker's. Bound: limits::actor_timers_max per actor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "node/actors/runtime/detail/mailbox.h"
#include "node/base/time.h"

namespace aspen::actor {

struct TimerId {
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;  // 0: none
  friend bool operator==(const TimerId&, const TimerId&) noexcept = default;
};

// Makes what a fired timer puts into the mailbox: a letter for the timer's actor, its order and
// generation set.
using TimerSource = std::move_only_function<Letter&(TimerId) noexcept>;

class TimerQueue {
 public:
  TimerQueue() = default;
  TimerQueue(const TimerQueue&) = delete;
  TimerQueue& operator=(const TimerQueue&) = delete;

  struct Plan {
    Cell& owner;
    Instant at;
    Duration period;  // zero: once
  };
  // `source(id)` gives a letter for the owner when the timer fires. Allocates when it grows.
  [[nodiscard]] TimerId arm(const Plan& plan, TimerSource source);
  // Does nothing if there is no such timer any more.
  void cancel(TimerId id) noexcept;
  void cancel_all(const Cell& owner) noexcept;
  // The message of the timer has arrived. False if the timer was cancelled meanwhile. A timer that
  // fires once is gone afterwards.
  [[nodiscard]] bool deliver(TimerId id) noexcept;
  [[nodiscard]] bool exists(TimerId id) const noexcept;

  // When the next timer fires; Instant::never() if none does.
  [[nodiscard]] Instant next() const noexcept;
  // Fires one timer that is due at `now`; false if none is.
  bool fire_one(Instant now) noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return heap_.size(); }

 private:
  static constexpr std::uint32_t none = UINT32_MAX;
  struct Slot {
    Cell* owner = nullptr;
    TimerSource source;
    Instant at;
    Duration period{};
    std::uint64_t sequence = 0;  // of equal instants the one armed first fires first
    std::uint32_t generation = 1;
    std::uint32_t position = none;  // in the heap; none: fired, or free
    bool in_mailbox = false;
  };

  [[nodiscard]] bool before(std::uint32_t a, std::uint32_t b) const noexcept;
  void place(std::uint32_t position, std::uint32_t slot) noexcept;
  void sift_up(std::uint32_t position) noexcept;
  void sift_down(std::uint32_t position) noexcept;
  void remove(std::uint32_t position) noexcept;
  void insert(std::uint32_t slot);
  void release(std::uint32_t slot) noexcept;

  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::vector<std::uint32_t> heap_;  // slots by (at, sequence)
  std::uint64_t sequence_ = 0;
};

}  // namespace aspen::actor
