// aspen-sim --profile node: runs seeds of the whole node, replays one, and makes a failure smaller.
#include <cstdio>
#include <string>
#include <utility>

#include "tests/sim/command_line.h"
#include "tests/sim/node/minimise.h"
#include "tests/sim/node/mutants.h"
#include "tests/sim/node/runner.h"

namespace {

using namespace aspen::sim::node;
using namespace aspen::sim;

struct Arguments {
  double seconds = 30;
  std::uint64_t millis = 0;
  std::string profile = "node";
  std::string without_faults;
  std::string without_operations;
  std::uint64_t salt = 0;
  Seeds seeds;
  BatchOptions batch;
  std::string mutant;
  std::uint64_t mutant_seeds = 1000;
  bool own_mutants = false;
};

void declare_common(CLI::App& app, Arguments& a) {
  app.add_option("--profile", a.profile, "node, node-storm, node-calm or node-disk");
  app.add_option("--seconds", a.seconds, "simulated seconds of faults, before all heals")
      ->transform(as_seconds());
  app.add_option("--millis", a.millis, "the same in milliseconds")->transform(as_milliseconds());
  app.add_option("--without-faults", a.without_faults, "leave out these, such as 3,7-12");
  app.add_option("--without-operations", a.without_operations, "leave out these of clients");
  app.add_option("--salt", a.salt, "another order of turns and other delays");
  app.add_option("--mutant", a.mutant, "with this mistake");
}

// What the arguments say of a run; false if they contradict themselves.
bool read_options(Arguments& a) {
  const auto profile = profiles.find(a.profile);
  const auto faults = parse_ranges(a.without_faults);
  const auto operations = parse_ranges(a.without_operations);
  if (!profile) {
    std::fprintf(stderr,
                 "aspen-sim: no profile %s; there are node, node-storm, node-calm and node-disk\n",
                 a.profile.c_str());
    return false;
  }
  if (!faults || !operations) {
    std::fprintf(stderr, "aspen-sim: expected a list of numbers and ranges, such as 3,7-12\n");
    return false;
  }
  if (!a.mutant.empty() && !activate(a.mutant)) {
    std::fprintf(stderr, "aspen-sim: no mutant %s\n", a.mutant.c_str());
    return false;
  }
  const Time horizon =
      a.millis != 0 ? a.millis * millisecond : static_cast<Time>(a.seconds * second);
  a.batch.run = {*profile, horizon, {*faults, *operations, a.salt}, a.mutant};
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  CLI::App app("Deterministic simulator of Aspen: the whole node (rung S2)");
  app.require_subcommand(1);
  Arguments a;
  CLI::App* run = app.add_subcommand("run", "run seeds; exit 1 on a violation");
  declare_common(*run, a);
  declare_seeds(*run, a.seeds, a.batch, "line");
  CLI::App* minimise_command = app.add_subcommand("minimise", "make the failure of a seed smaller");
  declare_common(*minimise_command, a);
  minimise_command->add_option("--seed", a.seeds.one, "which fails")->required();
  minimise_command->add_option("--budget", a.batch.budget_s, "real seconds")
      ->transform(as_seconds());
  CLI::App* mutants = app.add_subcommand("mutants", "which seed notices which known mistake");
  declare_common(*mutants, a);
  mutants->add_option("--seeds", a.mutant_seeds, "at most as many for each");
  mutants->add_flag("--own", a.own_mutants, "without those of the core, which rung S1 has");
  mutants->add_option("--jobs", a.batch.jobs, "worker processes")->check(CLI::Range(1U, 64U));
  if (const auto ended = parse(app, argc, argv)) return *ended;
  const bool wants_mutants = mutants->parsed() || (!a.mutant.empty() && !activate(a.mutant));
  // The mistakes are in another build of the core.
  if (wants_mutants && !mutants_compiled_in()) return exec_beside(argv, "-mutants");
  if (mutants->parsed()) {
    const std::string only = std::exchange(a.mutant, {});
    if (!read_options(a)) return 2;
    a.batch.seeds = a.mutant_seeds;
    return tell_mutants(a.own_mutants ? own_mistakes() : all_mistakes(), only, a.batch.seeds,
                        [&a](const std::string& name) {
                          BatchOptions batch = a.batch;
                          if (needs_small_disks(name)) batch.run.profile = Profile::disk;
                          return activate(name) ? run_batch(batch).failure : std::nullopt;
                        });
  }
  if (!read_options(a)) return 2;
  if (minimise_command->parsed()) return minimise(a.seeds.one, a.batch.run, a.batch.budget_s);
  if (a.seeds.one == 0) return tell_batch(a.batch);
  const auto print = a.seeds.trace ? Trace::Print::yes : Trace::Print::no;
  return tell_seed(a.seeds.one, a.batch.run, print) ? 0 : 1;
}
