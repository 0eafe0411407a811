// For tests that wait for another thread or process which cannot tell them.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

namespace aspen::support {

// Takes turns until the condition holds. False if it does not within `patience`.
[[nodiscard]] inline bool turn_until(
    const std::function<void()>& turn, const std::function<bool()>& condition,
    std::chrono::milliseconds patience = std::chrono::seconds(30)) {
  const auto end = std::chrono::steady_clock::now() + patience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    turn();
  }
  return true;
}

// Looks every few milliseconds.
[[nodiscard]] inline bool eventually(
    const std::function<bool()>& condition,
    std::chrono::milliseconds patience = std::chrono::seconds(30)) {
  return turn_until([] { std::this_thread::sleep_for(std::chrono::milliseconds(5)); }, condition,
                    patience);
}

}  // namespace aspen::support
