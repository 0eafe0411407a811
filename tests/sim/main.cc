// aspen-sim: runs seeds of the simulator, replays one, and shows which known mistakes it notices.
#include <cstdio>
#include <string>
#include <string_view>

#include "node/platform/posix/standard_streams.h"
#include "node/version.h"
#include "tests/sim/command_line.h"
#include "tests/sim/core/mutants.h"
#include "tests/sim/core/runner.h"

namespace {

using namespace aspen::sim;

struct Arguments {
  std::uint64_t seconds = 60;
  std::uint64_t millis = 0;
  std::string without;
  std::string profile = "swarm";
  bool outside = false;
  Seeds seeds;
  BatchOptions batch;
  std::uint64_t mutant_seeds = 1000;
  std::string mutant;
};

// What a run is, beside its seed.
void declare_common(CLI::App& app, Arguments& a) {
  app.add_option("--seconds", a.seconds, "simulated seconds of a run, before all heals")
      ->transform(as_seconds())
      ->check(CLI::Range(1U, 100'000U));
  app.add_option("--millis", a.millis, "the same in milliseconds")->transform(as_milliseconds());
  app.add_option("--profile", a.profile,
                 "swarm, storm or calm; node: the whole node; sites: several clusters");
  app.add_option("--without", a.without, "leave out families of faults, such as pause,disk-slow");
  app.add_flag("--outside", a.outside, "without the checks that look at single messages");
  if (mutants_compiled_in()) app.add_option("--mutant", a.mutant, "with this mistake");
}

// The simulators of whole nodes consist of far more, so they are other programs.
bool asks_for(const std::string& profile, int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    const bool named = i > 1 && std::string_view(argv[i - 1]) == "--profile";
    if ((named && word.starts_with(profile)) || word.starts_with("--profile=" + profile))
      return true;
  }
  return false;
}

// False if the arguments contradict themselves.
bool read_options(Arguments& a) {
  const auto profile = profiles.find(a.profile);
  const auto without = parse_families(a.without);
  if (!profile) {
    std::fprintf(stderr, "aspen-sim: no profile %s; there are swarm, storm and calm\n",
                 a.profile.c_str());
    return false;
  }
  if (!without) {
    std::fprintf(stderr, "aspen-sim: the families of faults are %s\n",
                 to_names((Families{1} << families) - 1).c_str());
    return false;
  }
  if (!a.mutant.empty() && !activate_mutant(a.mutant)) {
    std::fprintf(stderr, "aspen-sim: no mutant %s\n", a.mutant.c_str());
    return false;
  }
  const Time horizon = a.millis != 0 ? a.millis * millisecond : a.seconds * second;
  a.batch.run = {*profile, horizon, a.outside ? Insight::outside : Insight::full, *without,
                 a.mutant};
  return true;
}

int run(Arguments& a) {
  if (a.seeds.one == 0) return tell_batch(a.batch);
  const auto print = a.seeds.trace ? Trace::Print::yes : Trace::Print::no;
  return tell_seed(a.seeds.one, a.batch.run, print) ? 0 : 1;
}

}  // namespace

ASPEN_OPEN_STANDARD_STREAMS_AT_START;

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  if (asks_for("sites", argc, argv)) return exec_beside(argv, "-sites");
  if (asks_for("node", argc, argv)) return exec_beside(argv, "-node");
  CLI::App app("Deterministic simulator of Aspen's consensus (rung S1)");
  app.set_version_flag("--version", std::string("aspen-sim ") + aspen::version);
  app.require_subcommand(1);
  Arguments a;
  CLI::App* run_command = app.add_subcommand("run", "run seeds; exit 1 on a violation");
  declare_common(*run_command, a);
  declare_seeds(*run_command, a.seeds, a.batch, "event");
  CLI::App* minimise_command = app.add_subcommand("minimise", "make the failure of a seed smaller");
  declare_common(*minimise_command, a);
  minimise_command->add_option("--seed", a.seeds.one, "which fails")->required();
  CLI::App* mutants = app.add_subcommand("mutants", "which seed notices which known mistake");
  mutants->add_option("--seeds", a.mutant_seeds, "at most as many for each");
  mutants->add_option("--mutant", a.mutant, "only this one");
  mutants->add_flag("--outside", a.outside, "without the checks that look at single messages");
  if (const auto ended = parse(app, argc, argv)) return *ended;
  if (run_command->parsed() || minimise_command->parsed()) {
    if (!read_options(a)) return 2;
    return run_command->parsed() ? run(a) : minimise(a.seeds.one, a.batch.run);
  }
  // The mistakes are in another build of the core.
  if (!mutants_compiled_in()) return exec_beside(argv, "-mutants");
  return tell_mutants(all_mistakes(), a.mutant, a.mutant_seeds, [&a](const std::string& name) {
    return kill_mutant(name, a.mutant_seeds, a.outside ? Insight::outside : Insight::full);
  });
}
