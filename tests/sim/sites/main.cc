// aspen-sim --profile sites: the level of several clusters.
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "node/base/assert.h"
#include "node/history/mutants.h"
#include "tests/sim/runner.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

// In a process of its own (threads.h).
Report simulate_in(const std::string& parent, const RunOptions& options) {
  static Report& shared = *static_cast<Report*>(
      ::mmap(nullptr, sizeof(Report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  const std::string folder = fmt::format("{}/{}", parent, ::getpid());
  std::filesystem::create_directory(folder);
  if (::fork() == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::setenv("TMPDIR", folder.c_str(), 1);
    static World world(options, folder, Dice(Prng(options.seed)));
    world.run();
    shared = world.report();
    ::_exit(0);
  }
  int status = 0;
  ::wait(&status);
  std::filesystem::remove_all(folder);
  if (status != 0) std::abort();  // the batch reports the assertion
  return shared;
}

}  // namespace
}  // namespace aspen::sim::sites

int main(int argc, char** argv) {
  using namespace aspen;
  using namespace aspen::sim;
  std::string folder = std::filesystem::temp_directory_path() / "aspen-sim-XXXXXX";
  const bool made = ::mkdtemp(folder.data()) != nullptr;
  ASPEN_ASSERT(made);
  const Level level{{"sites"},
                    60 * second,
                    counter_names<sites::Site>(),
                    [&folder](const RunOptions& run) { return sites::simulate_in(folder, run); },
                    {mistakes_of(mutant_in_force<history::Mutant>)}};
  const int status = run_main({level}, argc, argv);
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return status;
}
