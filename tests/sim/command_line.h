// What the command lines of the simulators have in common.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>

#include "tests/sim/batch.h"

namespace aspen::sim {

// What `run` runs beside a batch.
struct Seeds {
  std::uint64_t one = 0;  // the seed whose story is told; 0: a batch
  bool trace = false;
};
// `traced`: what --trace prints.
void declare_seeds(CLI::App& run, Seeds& seeds, Batch& batch, const std::string& traced);

// Transforms that let a numeric option accept a duration, such as 2m.
[[nodiscard]] CLI::Validator as_seconds();
[[nodiscard]] CLI::Validator as_milliseconds();

// The exit status if the words end the program: they are wrong, or ask for help.
[[nodiscard]] std::optional<int> parse(CLI::App& app, int argc, char** argv);

// Becomes the program beside this one whose name is this one's and `suffix`. Returns the exit
// status if there is none.
[[nodiscard]] int exec_beside(char** argv, const char* suffix);

// Runs a rung's batch and prints its table and how to replay what failed. The exit status.
template <class Options>
[[nodiscard]] int tell_batch(const Options& options) {
  const auto result = run_batch(options);
  std::fputs(table_of(result, options).c_str(), stdout);
  if (!result.failure) return 0;
  const Failure& f = *result.failure;
  std::printf("\nseed %lu violates: %s\n  %s\nreplay: %s\n", f.seed, f.check.c_str(),
              f.text.c_str(), replay_command(f.seed, options.run).c_str());
  return 1;
}

}  // namespace aspen::sim
