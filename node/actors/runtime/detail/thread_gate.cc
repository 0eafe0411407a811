#include "node/actors/runtime/detail/thread_gate.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <ctime>

#include "node/base/assert.h"

namespace aspen::actor {

static_assert(sizeof(ThreadWord) == sizeof(std::uint32_t) && ThreadWord::is_always_lock_free);

bool sleep_on(const ThreadWord& word, std::uint32_t value,
              std::chrono::steady_clock::time_point end) noexcept {
  const auto ns = end.time_since_epoch().count();
  ASPEN_ASSERT(ns > 0);
  const timespec at{.tv_sec = ns / 1'000'000'000, .tv_nsec = ns % 1'000'000'000};
  const long slept = ::syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, value, &at, nullptr,
                               FUTEX_BITSET_MATCH_ANY);
  return slept == 0 || errno != ETIMEDOUT;
}

void wake_sleepers(const ThreadWord& word) noexcept {
  ::syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, INT_MAX);
}

std::chrono::steady_clock::time_point moment_after(Duration time) noexcept {
  return std::chrono::steady_clock::now() + std::min<Duration>(time, std::chrono::hours(1));
}

void ThreadGate::open() noexcept {
  const std::uint32_t before = state_.exchange(opened);
  ASPEN_ASSERT(before == closed || before == awaited || before == opened);
  if (before == awaited) wake_sleepers(state_);
}

bool ThreadGate::wait_for(Duration longest) noexcept {
  std::uint32_t state = closed;
  if (!state_.compare_exchange_strong(state, awaited) && state == opened) return true;
  const auto end = moment_after(longest);
  while (!is_open()) {
    if (!sleep_on(state_, awaited, end)) return is_open();
  }
  return true;
}

}  // namespace aspen::actor
