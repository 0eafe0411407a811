// aspen-sim --profile sites: runs seeds of several clusters, or replays one.
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "node/base/assert.h"
#include "node/history/mutants.h"
#include "tests/sim/command_line.h"
#include "tests/sim/mistakes.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

struct RunOptions {
  std::string mutant;
  std::string folder;
  node::Trace::Print print = node::Trace::Print::no;
};

struct BatchOptions : Batch {
  RunOptions run;
};

struct Report {
  std::optional<Violation> violation;
  std::uint64_t trace_hash = 0;
  Counters counters;
};

// In a process of its own (threads.h).
Report run_seed(std::uint64_t seed, const RunOptions& options) {
  struct Shared {
    Line line;
    Counters counters;
  };
  static Shared& shared = *static_cast<Shared*>(
      ::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  shared = {};
  const std::string folder = fmt::format("{}/{}", options.folder, ::getpid());
  std::filesystem::create_directory(folder);
  if (::fork() == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::setenv("TMPDIR", folder.c_str(), 1);
    static World world(seed, folder, options.print);
    world.run();
    shared = {{.trace_hash = world.trace.hash()}, world.counters};
    if (world.violation) shared.line.violate(world.violation->check, world.violation->text);
    ::_exit(0);
  }
  int status = 0;
  ::wait(&status);
  std::filesystem::remove_all(folder);
  if (status != 0) std::abort();  // the batch reports the assertion
  Report report{{}, shared.line.trace_hash, shared.counters};
  if (shared.line.violated != 0)
    report.violation = {shared.line.check.data(), shared.line.text.data()};
  return report;
}

Summary<Counters> run_batch(const BatchOptions& options) {
  return run_seeds<Counters>(
      options, [&options](std::uint64_t seed) { return run_seed(seed, options.run); });
}

std::string table_of(const Summary<Counters>& result, const BatchOptions& options) {
  std::string text =
      first_rows(result, options, static_cast<double>(result.counters.simulated) / second);
  const auto names = support::enumerators<Event>();
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::uint64_t count = result.counters.events[i];
    text += fmt::format("    {:<28} {:>9}{}\n", names[i], count, count == 0 ? "  NEVER" : "");
  }
  return text;
}

std::string replay_command(std::uint64_t seed, const RunOptions& options) {
  return fmt::format("aspen-sim run --profile sites --seed {}{}{}", seed,
                     options.mutant.empty() ? "" : " --mutant ", options.mutant);
}

int simulate(int argc, char** argv) {
  CLI::App app("Deterministic simulator of Aspen: standby clusters, backups and prefix moves");
  app.require_subcommand(1);
  const std::vector<Mistakes> mistakes{mutants_of<history::Mutant>()};
  BatchOptions options;
  Seeds seeds;
  CLI::App* run = app.add_subcommand("run", "run seeds; exit 1 on a violation");
  CLI::App* mutants = app.add_subcommand("mutants", "which seed notices which known mistake");
  for (CLI::App* each : {run, mutants}) {
    each->add_option("--profile", "sites");
    each->add_option("--mutant", options.run.mutant, "with this mistake")
        ->check(CLI::IsMember(names_of(mistakes)));
    declare_seeds(*each, seeds, options, "line");
  }
  if (const auto ended = parse(app, argc, argv)) return *ended;
  if (seeds.one != 0) {
    options.first = seeds.one;
    options.seeds = 1;
    options.run.print = node::Trace::Print::yes;
  }
  std::string& folder = options.run.folder =
      std::filesystem::temp_directory_path() / "aspen-sim-XXXXXX";
  const bool made = ::mkdtemp(folder.data()) != nullptr;
  ASPEN_ASSERT(made);
  ASPEN_MAYBE(choose_mistake(mistakes, options.run.mutant));
  const auto failure_of = [&](const std::string& name) {
    return choose_mistake(mistakes, name) ? run_batch(options).failure : std::nullopt;
  };
  const int status = run->parsed()
                         ? tell_batch(options)
                         : tell_mutants(mistakes, options.run.mutant, options.seeds, failure_of);
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return status;
}

}  // namespace
}  // namespace aspen::sim::sites

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  return aspen::sim::sites::simulate(argc, argv);
}
