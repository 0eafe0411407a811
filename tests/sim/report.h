// What a run of any simulation level reports: its counters, the hash of its trace, and its first
// violation. Plain data, so that a worker process can send it through a pipe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "tests/support/enumerators.h"

namespace aspen::sim {

// The counters that the levels share. Each level also has an enumeration `Site`, of the situations
// that a campaign must reach. Both end with `end`.
enum class Total : std::uint8_t {
  simulated_us,
  faults,
  partitions,
  node_starts,
  leaders_elected,
  writes_acknowledged,
  reads_acknowledged,
  requests_refused,
  outcomes_unknown,
  answers_after_timeout,
  late_recoveries,  // that missed their bound while logs caught up
  wgl_steps,
  wgl_undecided,
  end,
};

template <class Counter>
[[nodiscard]] std::vector<std::string> counter_names() {
  return []<std::size_t... Numbers>(std::index_sequence<Numbers...>) {
    return std::vector{std::string(support::enumerator<static_cast<Counter>(Numbers)>())...};
  }
  (std::make_index_sequence<static_cast<std::size_t>(Counter::end)>());
}

struct Counters {
  static constexpr std::size_t first_site = static_cast<std::size_t>(Total::end);
  static constexpr std::size_t capacity = 128;
  std::array<std::uint64_t, capacity> values{};

  template <class Counter>
  [[nodiscard]] static constexpr std::size_t slot(Counter counter) noexcept {
    static_assert(first_site + static_cast<std::size_t>(Counter::end) <= capacity);
    return (std::is_same_v<Counter, Total> ? 0 : first_site) + static_cast<std::size_t>(counter);
  }
  [[nodiscard]] std::uint64_t operator[](auto counter) const { return values[slot(counter)]; }
};

struct Report {
  std::uint64_t seed = 0;
  std::uint64_t trace_hash = 0;
  Counters counters = {};
  std::array<char, 96> check{};  // the violated invariant, or "assertion"; empty if clean
  std::array<char, 1500> text{};

  [[nodiscard]] bool failed() const noexcept { return check[0] != '\0'; }
  [[nodiscard]] bool asserted() const { return std::string_view(check.data()) == "assertion"; }
  [[nodiscard]] std::string violation() const {
    return std::string(check.data()) + ": " + text.data();
  }
  // Only the first violation is kept.
  void violate(std::string_view invariant, std::string_view how) {
    if (failed()) return;
    invariant.copy(check.data(), check.size() - 1);
    how.copy(text.data(), text.size() - 1);
  }
};

}  // namespace aspen::sim
