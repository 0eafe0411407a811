// The base of one run at any simulation level: virtual time, named random streams, the trace, and
// the report. One thread runs it, and the seed decides everything, so a run replays exactly.
#pragma once

#include <fmt/core.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "node/actors/runtime/sim_system.h"
#include "node/base/checksum.h"
#include "tests/sim/dice.h"
#include "tests/sim/report.h"

namespace aspen::sim {

// Virtual time in microseconds.
using Time = std::uint64_t;
inline constexpr Time millisecond = 1000;
inline constexpr Time second = 1'000'000;

[[nodiscard]] constexpr Duration to_duration(Time time) noexcept {
  return std::chrono::microseconds(time);
}

// In place of a node's number.
inline constexpr std::size_t nobody = 255;

enum class Profile : std::uint8_t {
  swarm,  // each family of faults is on in half of the runs
  storm,  // every family is on
  calm,   // three nodes, 200 operations a second, no faults
  disk,   // small disks that fill up
};

// What shrinking leaves out of a run.
struct Reduction {
  std::set<std::uint64_t> faults;      // by position in the plan
  std::set<std::uint64_t> operations;  // see Workload::operation_id()
  std::uint64_t salt = 0;              // changes delays and the order of turns
};

// What shrinking can leave out. It lies in shared memory, so it outlives a failed assertion.
struct Begun {
  std::size_t faults = 0;
  std::size_t operations = 0;
  std::array<std::uint64_t, 100'000> operation_ids{};
};

struct RunOptions {
  std::uint64_t seed = 0;
  Profile profile = Profile::swarm;
  Time horizon = 0;  // when all faults heal; 0: the level's default
  Reduction reduction = {};
  bool outside = false;     // omits the Raft core's checks of single messages
  std::string mutant = {};  // the active one, for the replay command
  FILE* trace = nullptr;    // receives every event
  Begun* begun = nullptr;
};

// One step of a hash chain.
[[nodiscard]] constexpr std::uint64_t fold(std::uint64_t hash, std::uint64_t value) noexcept {
  hash = (hash ^ value) * 0x9e3779b97f4a7c15U;
  return hash ^ (hash >> 29U);
}

class Simulation {
 public:
  // `scheduler_seed` decides the order of actors' turns.
  Simulation(const RunOptions& options, std::uint64_t scheduler_seed);
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;
  virtual ~Simulation() = default;

  [[nodiscard]] const RunOptions& options() const noexcept { return options_; }
  [[nodiscard]] actor::SimWorld& sim() noexcept { return sim_; }
  [[nodiscard]] Time now() const noexcept { return static_cast<Time>(sim_.now().ns) / 1000; }
  void after(Time delay, std::function<void()> event) {
    sim_.schedule(sim_.now() + to_duration(delay), std::move(event));
  }
  // Each consumer has its own stream, so that a new one does not shift the others.
  [[nodiscard]] Prng stream(std::string_view name, std::uint64_t number = 0) const {
    return root_.split(name, number);
  }

  // Adds a line to the trace and its hash.
  void trace(std::size_t node, std::string_view text);
  // The same for frequent events: the line is formatted only if somebody reads the trace.
  template <class... Values>
  void record(std::size_t node, fmt::format_string<const Values&...> format,
              const Values&... values) {
    hash(now() * 256 + node);
    (hash(values), ...);
    if (options_.trace != nullptr)
      print(node, fmt::vformat(format, fmt::make_format_args(values...)));
  }
  void hash(std::uint64_t value) noexcept { report_.trace_hash = fold(report_.trace_hash, value); }
  void hash(std::string_view text) { hash(checksum64(text)); }

  void count(auto counter, std::uint64_t times = 1) {
    report_.counters.values[Counters::slot(counter)] += times;
  }
  // The first violation is kept, and ends the run.
  void violate(const char* check, std::string_view text);
  [[nodiscard]] bool violated() const noexcept { return report_.failed(); }
  // Of the run so far.
  [[nodiscard]] Report report() const;

 private:
  void print(std::size_t node, std::string_view text) const;

  const RunOptions options_;
  const Prng root_;
  actor::SimWorld sim_;
  Report report_;
};

}  // namespace aspen::sim
