#include "tests/sim/node/runner.h"

#include <fmt/format.h>

#include <cstdio>

#include "tests/sim/story.h"

namespace aspen::sim::node {

std::string replay_command(std::uint64_t seed, const RunOptions& options) {
  std::string text =
      fmt::format("aspen-sim run --profile {} --seed {}", profiles[options.profile], seed);
  if (options.horizon != 30 * second) text += fmt::format(" --millis {}", options.horizon / 1000);
  const Reduction& less = options.reduction;
  if (!less.faults.empty()) text += " --without-faults " + to_ranges(less.faults);
  if (!less.operations.empty()) text += " --without-operations " + to_ranges(less.operations);
  if (less.salt != 0) text += fmt::format(" --salt {}", less.salt);
  if (!options.mutant.empty()) text += " --mutant " + options.mutant;
  return text;
}

Report run_seed(std::uint64_t seed, const RunOptions& options, Begun* begun) {
  if (begun != nullptr) begun->count = 0;
  World world(draw_plan(seed, options.profile, options.horizon), options.reduction,
              {.begun = begun});
  return world.run();
}

bool tell_seed(std::uint64_t seed, const RunOptions& options, Trace::Print print) {
  const Plan plan = draw_plan(seed, options.profile, options.horizon);
  std::printf("%s\n", describe(plan).c_str());
  World world(plan, options.reduction, {.print = print});
  const auto run = [&world]() -> Ending {
    const Report report = world.run();
    const Counters& c = report.counters;
    return {report.violation,
            fmt::format("{:.1f} s simulated, {} lives, {} revisions, {} writes and {} reads done, "
                        "trace {:016x}",
                        static_cast<double>(c.simulated_us) / second, c.boots, c.changes,
                        c.writes_done, c.reads_done, report.trace_hash)};
  };
  const auto tail = [&world, print] {
    return print == Trace::Print::no ? world.trace_tail() : std::string();
  };
  return tell({run, tail, replay_command(seed, options)});
}

std::optional<Failure> run_apart(std::uint64_t seed, const RunOptions& options, Begun* begun) {
  const auto run = [&options, begun](std::uint64_t s) { return run_seed(s, options, begun); };
  return run_seeds<Counters>({.first = seed, .seeds = 1}, run).failure;
}

BatchResult run_batch(const BatchOptions& options) {
  return run_seeds<Counters>(
      options, [&options](std::uint64_t seed) { return run_seed(seed, options.run); });
}

std::string table_of(const BatchResult& result, const BatchOptions& options) {
  const Counters& c = result.counters;
  const double simulated_s = static_cast<double>(c.simulated_us) / second;
  std::string text = first_rows(result, options, simulated_s);
  const auto row = [&text](const char* name, const std::string& value) {
    text += table_row(name, value);
  };
  row("operations", fmt::format("{} writes and {} reads acknowledged ({:.0f} per simulated s), {} "
                                "refused, {} unknown",
                                c.writes_done, c.reads_done,
                                static_cast<double>(c.writes_done + c.reads_done) / simulated_s,
                                c.refused, c.unknown));
  row("revisions", fmt::format("{}", c.changes));
  row("faults", fmt::format("{}, {} lives of nodes", c.faults, c.boots));
  row("disks and network", fmt::format("{} calls of the file system, {} bytes between nodes",
                                       c.disk_operations, c.bytes));
  row("histories", fmt::format("{} steps of WGL, {} undecided", c.wgl_steps, c.wgl_undecided));
  text += "  reached\n";
  for (std::size_t i = 0; i < sites; ++i) {
    text += fmt::format("    {:<26} {:>9}{}\n", to_string(static_cast<Site>(i)), c.coverage.hits[i],
                        c.coverage.hits[i] == 0 ? "  NEVER" : "");
  }
  return text;
}

}  // namespace aspen::sim::node
