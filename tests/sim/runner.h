// The runner of all simulation levels: campaigns, the replay of one seed, shrinking, mutation
// testing, and their reports. It forks, so its process must have no other thread.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/batch.h"
#include "tests/sim/mistakes.h"
#include "tests/sim/simulation.h"

namespace aspen::sim {

struct Level {
  std::array<std::string_view, 4> profiles;  // the names for --profile; empty: no such profile
  Time horizon = 0;                          // the default
  std::vector<std::string> sites;            // the names of its own counters
  std::function<Report(const RunOptions&)> simulate;
  std::vector<Mistakes> mistakes = {};
  std::vector<Mistakes> borrowed = {};            // of a lower level; --own omits them
  std::set<std::string> small_disk_mutants = {};  // only Profile::disk notices them

  // One run in this process.
  [[nodiscard]] Report run(RunOptions options) const;
};

// Runs seeds in worker processes, up to the first failure.
[[nodiscard]] Summary run_batch(const Level& level, const Batch& batch, const RunOptions& options);
// The counters and, after a failure, the command that replays it.
[[nodiscard]] std::string describe(const Level& level, const Summary& summary,
                                   const RunOptions& options);

// These print to stdout and return an exit status.
//
// Prints the plan and the outcome of one seed and, after a failure, its last events. With
// `options.trace` it runs in this process, for a debugger.
[[nodiscard]] int replay(const Level& level, const RunOptions& options);
// Leaves out the end of a failing run, then faults, then operations, as long as the same check
// fails (delta debugging), and replays the result. `budget_s`: 0 is no bound.
[[nodiscard]] int minimise(const Level& level, const RunOptions& options, double budget_s);
// The command line (command_line.cc). The first level is the default.
[[nodiscard]] int run_main(const std::vector<Level>& levels, int argc, char** argv);

// "3,7-12"
[[nodiscard]] std::string to_ranges(const std::set<std::uint64_t>& numbers);
// Nothing if that is no such list.
[[nodiscard]] std::optional<std::set<std::uint64_t>> parse_ranges(std::string_view text);

}  // namespace aspen::sim
