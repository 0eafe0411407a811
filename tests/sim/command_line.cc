#include "tests/sim/command_line.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "node/base/flag_words.h"
#include "node/version.h"
#include "tests/sim/runner.h"

namespace aspen::sim {

namespace {

struct Arguments {
  std::string profile;
  std::uint64_t seconds = 0;
  std::uint64_t millis = 0;
  std::string without_faults;
  std::string without_operations;
  bool trace = false;
  bool own = false;
  RunOptions options;
  Batch batch;
};

void declare(CLI::App& run, CLI::App& shrink, CLI::App& mutants, Arguments& a) {
  const CLI::Validator as_seconds(convert_to_seconds, "DURATION");
  for (CLI::App* each : {&run, &shrink, &mutants}) {
    each->add_option("--profile", a.profile,
                     "Raft cores: swarm, storm or calm; whole nodes: node, node-storm, node-calm "
                     "or node-disk; several clusters: sites");
    each->add_option("--seconds", a.seconds, "simulated time before all faults heal")
        ->transform(as_seconds)
        ->check(CLI::Range(1U, 100'000U));
    each->add_option("--millis", a.millis, "the same in milliseconds")
        ->transform(CLI::Validator(convert_to_milliseconds, "DURATION"));
    each->add_option("--without-faults", a.without_faults, "leave out these, such as 3,7-12");
    each->add_option("--without-operations", a.without_operations, "the same for operations");
    each->add_option("--salt", a.options.reduction.salt, "other delays, another order of turns");
    each->add_flag("--outside", a.options.outside, "omit the core's checks of single messages");
    each->add_option("--mutant", a.options.mutant, "enable this known bug");
    each->add_option("--budget", a.batch.budget_s, "real time after which no run begins")
        ->transform(as_seconds);
  }
  for (CLI::App* each : {&run, &mutants}) {
    each->add_option("--seeds", a.batch.seeds, "run this many");
    each->add_option("--first", a.batch.first, "from this one on");
    each->add_option("--jobs", a.batch.jobs, "worker processes")->check(CLI::Range(1U, 64U));
  }
  run.add_option("--seed", a.options.seed, "replay this one")->excludes("--seeds");
  run.add_option("--campaign", a.batch.campaign, "file that remembers the next seed");
  run.add_flag("--trace", a.trace, "print every event")->needs("--seed");
  shrink.add_option("--seed", a.options.seed, "the one that fails")->required();
  mutants.add_flag("--own", a.own, "omit the bugs of the Raft core at the level of whole nodes");
  mutants.preparse_callback([&a](std::size_t) { a.batch.seeds = 1000; });
}

int refuse(const std::string& why) {
  std::fprintf(stderr, "aspen-sim: %s\n", why.c_str());
  return 2;
}

// Replaces this process by another program of its folder.
int exec_beside(const char* name, char** argv) {
  std::error_code error;
  const auto path = std::filesystem::read_symlink("/proc/self/exe", error).replace_filename(name);
  ::execv(path.c_str(), argv);
  std::perror(path.c_str());
  return 2;
}

// Null if no level has the profile.
const Level* choose_level(const std::vector<Level>& levels, Arguments& a) {
  if (a.profile.empty()) return &levels.front();
  for (const Level& level : levels) {
    const auto found = std::ranges::find(level.profiles, std::string_view(a.profile));
    if (found == level.profiles.end()) continue;
    a.options.profile = static_cast<Profile>(found - level.profiles.begin());
    return &level;
  }
  return nullptr;
}

// Prints which seed and which check notice each mutant. The exit status is 0 if all are noticed.
int hunt_mutants(const Level& level, const std::vector<Mistakes>& all, const Arguments& a) {
  std::printf("%-30s %6s  %s\n", "mutant", "seed", "noticed by");
  int status = 0;
  for (const std::string& name : names_of(a.own ? level.mistakes : all)) {
    if (!a.options.mutant.empty() && a.options.mutant != name) continue;
    RunOptions options = a.options;
    if (level.small_disk_mutants.contains(name)) options.profile = Profile::disk;
    choose_mistake(all, name);
    const Summary summary = run_batch(level, a.batch, options);
    const Report& found = summary.last;
    if (found.failed()) {
      std::printf("%-30s %6lu  %s\n", name.c_str(), found.seed,
                  found.asserted() ? found.text.data() : found.check.data());
    } else {
      std::printf("%-30s %6s  nothing in %lu seeds\n", name.c_str(), "-", summary.seeds);
      status = 1;
    }
  }
  return status;
}

}  // namespace

std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  return std::nullopt;
}

int run_main(const std::vector<Level>& levels, int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  CLI::App app("Deterministic simulator of Aspen");
  app.set_version_flag("--version", std::string("aspen-sim ") + version);
  app.require_subcommand(1);
  Arguments a;
  CLI::App& run = *app.add_subcommand("run", "run seeds; exit 1 on a violation");
  CLI::App& shrink = *app.add_subcommand("minimise", "shrink the failure of a seed");
  CLI::App& mutants = *app.add_subcommand("mutants", "show which seed notices which known bug");
  declare(run, shrink, mutants, a);
  if (const auto ended = parse(app, argc, argv)) return *ended;

  const Level* level = choose_level(levels, a);
  if (level == nullptr && a.profile == "sites") return exec_beside("aspen-sim-sites", argv);
  if (level == nullptr) return refuse("no profile " + a.profile + "; --help lists them");
  std::vector<Mistakes> all = level->mistakes;
  all.insert(all.end(), level->borrowed.begin(), level->borrowed.end());
  RunOptions& options = a.options;
  const bool mutates = mutants.parsed() || !options.mutant.empty();
  if (mutates && all.empty()) return exec_beside("aspen-sim-mutants", argv);
  if (!options.mutant.empty() && !choose_mistake(all, options.mutant)) {
    return refuse("no mutant " + options.mutant);
  }
  const auto faults = parse_ranges(a.without_faults);
  const auto operations = parse_ranges(a.without_operations);
  if (!faults || !operations) return refuse("expected numbers and ranges, such as 3,7-12");
  options.reduction.faults = *faults;
  options.reduction.operations = *operations;
  options.horizon = a.millis != 0 ? a.millis * millisecond : a.seconds * second;
  if (a.trace) options.trace = stdout;

  if (mutants.parsed()) return hunt_mutants(*level, all, a);
  if (shrink.parsed()) return minimise(*level, options, a.batch.budget_s);
  if (options.seed != 0) return replay(*level, options);
  const Summary summary = run_batch(*level, a.batch, options);
  std::fputs(describe(*level, summary, options).c_str(), stdout);
  return summary.last.failed() ? 1 : 0;
}

}  // namespace aspen::sim
