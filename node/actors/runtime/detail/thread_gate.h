// Where threads wait for each other. On a futex, since a condition variable makes one system call
// more on each side, and those are most of what it costs to ask an actor from outside.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "node/base/time.h"

namespace aspen::actor {

using ThreadWord = std::atomic<std::uint32_t>;
// Sleeps if the word has this value, until wake_sleepers(). False if it is too late for that. May
// return early.
bool sleep_on(const ThreadWord& word, std::uint32_t value,
              std::chrono::steady_clock::time_point end) noexcept;
void wake_sleepers(const ThreadWord& word) noexcept;
// A moment so far away; an hour at most, which nobody waits.
[[nodiscard]] std::chrono::steady_clock::time_point moment_after(Duration time) noexcept;

// Opens once, and lets go on whoever waits for that.
class ThreadGate {
 public:
  void open() noexcept;
  [[nodiscard]] bool is_open() const noexcept {
    return state_.load(std::memory_order_acquire) == opened;
  }
  // False if it is not open after that time.
  [[nodiscard]] bool wait_for(Duration longest) noexcept;

 private:
  enum State : std::uint32_t { closed, awaited, opened };
  ThreadWord state_{closed};
};

}  // namespace aspen::actor
