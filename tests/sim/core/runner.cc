#include "tests/sim/core/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "tests/sim/story.h"

namespace aspen::sim {

namespace {

Plan plan_of(std::uint64_t seed, const RunOptions& options) {
  Plan plan = draw_plan(seed, options.profile, options.horizon);
  leave_out(plan, options.without);
  return plan;
}

// In a process of its own, as an assertion may end it.
std::optional<Failure> run_apart(std::uint64_t seed, const RunOptions& options) {
  return run_batch({{.first = seed, .seeds = 1}, options}).failure;
}

}  // namespace

int minimise(std::uint64_t seed, const RunOptions& options) {
  RunOptions best = options;
  const auto failure = run_apart(seed, best);
  if (!failure) {
    std::printf("seed %lu is clean\n", seed);
    return 0;
  }
  std::printf("fails: %s: %s\n", failure->check.c_str(), failure->text.c_str());
  const auto keep = [&](const RunOptions& candidate) {
    const auto found = run_apart(seed, candidate);
    const bool fails = found && same(*found, *failure);
    if (fails) best = candidate;
    return fails;
  };
  for (std::size_t i = 0; i < families; ++i) {
    if (plan_of(seed, best).faults[i].every == 0) continue;
    RunOptions candidate = best;
    candidate.without |= Families{1} << i;
    const char* name = to_string(static_cast<Family>(i));
    std::printf("%s is %s\n", name, keep(candidate) ? "left out" : "needed");
  }
  Time clean = 0;
  while (best.horizon - clean > 20 * millisecond) {
    RunOptions candidate = best;
    candidate.horizon = (clean + (best.horizon - clean) / 2) / millisecond * millisecond;
    if (!keep(candidate)) clean = candidate.horizon;
  }
  std::printf("ends at %.3f s\n\n", static_cast<double>(best.horizon) / second);
  std::fflush(stdout);
  return tell_seed(seed, best, Trace::Print::no) ? 0 : 1;
}

std::string replay_command(std::uint64_t seed, const RunOptions& options) {
  const char* program = options.mutant.empty() ? "aspen-sim" : "aspen-sim-mutants";
  std::string text = fmt::format("{} run --seed {}", program, seed);
  if (options.profile != Profile::swarm) {
    text += fmt::format(" --profile {}", profiles[options.profile]);
  }
  if (options.horizon % second != 0) {
    text += fmt::format(" --millis {}", options.horizon / millisecond);
  } else if (options.horizon != 60 * second) {
    text += fmt::format(" --seconds {}", options.horizon / second);
  }
  if (options.without != 0) text += " --without " + to_names(options.without);
  if (options.insight == Insight::outside) text += " --outside";
  if (!options.mutant.empty()) text += " --mutant " + options.mutant;
  return text;
}

Report run_seed(std::uint64_t seed, const RunOptions& options) {
  World world(plan_of(seed, options), {.insight = options.insight});
  return world.run();
}

bool tell_seed(std::uint64_t seed, const RunOptions& options, Trace::Print print) {
  const Plan plan = plan_of(seed, options);
  std::printf("%s\n", describe(plan).c_str());
  World world(plan, {print, options.insight});
  const auto run = [&world]() -> Ending {
    const Report report = world.run();
    const Counters& c = report.counters;
    return {
        report.violation,
        fmt::format("{:.1f} s simulated, {} elections, {} entries, {} writes and {} reads done, "
                    "trace {:016x}",
                    static_cast<double>(c.simulated_us) / second, c.elections, c.entries,
                    c.writes_done, c.reads_done, report.trace_hash)};
  };
  const auto tail = [&world, print] {
    return print == Trace::Print::no ? world.trace_tail() : std::string();
  };
  return tell({run, tail, replay_command(seed, options)});
}

BatchResult run_batch(const BatchOptions& options) {
  return run_seeds<Counters>(
      options, [&options](std::uint64_t seed) { return run_seed(seed, options.run); });
}

std::string table_of(const BatchResult& result, const BatchOptions& options) {
  const Counters& c = result.counters;
  const double simulated_s = static_cast<double>(c.simulated_us) / second;
  const double cpu_s = std::max(result.cpu_s, 0.001);
  std::string text = first_rows(result, options, simulated_s);
  const auto row = [&text](const char* name, const std::string& value) {
    text += table_row(name, value);
  };
  row("steps", fmt::format("{} of cores, {:.0f} per second of CPU; {} events", c.inputs,
                           static_cast<double>(c.inputs) / cpu_s, c.events));
  row("messages", fmt::format("{}, {} lost", c.messages, c.messages_lost));
  row("leaders elected", fmt::format("{}", c.elections));
  row("entries committed", fmt::format("{}", c.entries));
  row("operations", fmt::format("{} writes and {} reads acknowledged ({:.0f} per simulated s), {} "
                                "refused, {} unknown",
                                c.writes_done, c.reads_done,
                                static_cast<double>(c.writes_done + c.reads_done) / simulated_s,
                                c.refused, c.unknown));
  row("crashes", fmt::format("{}, {} with loss", c.crashes, c.crashes_with_loss));
  row("other faults", fmt::format("{} pauses, {} cuts, {} disk stalls, {} wrong hints", c.pauses,
                                  c.cuts, c.stalls, c.hints));
  row("purges", fmt::format("{}, {} snapshots installed", c.purges, c.snapshots));
  row("membership", fmt::format("{} changes, {} refused (with transfers), {} removed learned of it",
                                c.changes, c.changes_refused, c.removed));
  row("", fmt::format("{} transfers, {} lost disks, {} lost ends of logs", c.transfers,
                      c.lost_disks, c.lost_ends));
  row("leases and watches", fmt::format("{} keys went with their leases, {} changes told, {} "
                                        "watches ended for want of history",
                                        c.lease_keys_ended, c.changes_told, c.watches_compacted));
  row("recovery",
      fmt::format("{} waits went beyond their bound, while logs got on", c.late_recoveries));
  row("histories", fmt::format("{} steps of WGL, {} undecided", c.wgl_steps, c.wgl_undecided));
  return text;
}

}  // namespace aspen::sim
