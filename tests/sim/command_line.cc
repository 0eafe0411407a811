#include "tests/sim/command_line.h"

#include <unistd.h>

#include <array>
#include <climits>

#include "node/base/flag_words.h"

namespace aspen::sim {

CLI::Validator as_seconds() {
  return {convert_to_seconds, "DURATION"};
}

CLI::Validator as_milliseconds() {
  return {convert_to_milliseconds, "DURATION"};
}

void declare_seeds(CLI::App& run, Seeds& seeds, Batch& batch, const std::string& traced) {
  auto* seed = run.add_option("--seed", seeds.one, "replay this one and tell its story");
  run.add_option("--seeds", batch.seeds, "run as many")->excludes(seed);
  run.add_option("--first", batch.first, "from this one on");
  run.add_option("--jobs", batch.jobs, "worker processes")->check(CLI::Range(1U, 64U));
  run.add_option("--budget", batch.budget_s, "real seconds after which no seed is begun")
      ->transform(as_seconds());
  run.add_option("--campaign", batch.campaign, "file that remembers the next seed");
  run.add_flag("--trace", seeds.trace, "with --seed: print every " + traced);
}

std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  return std::nullopt;
}

int exec_beside(char** argv, const char* suffix) {
  std::array<char, PATH_MAX> self{};
  if (::readlink("/proc/self/exe", self.data(), self.size() - 1) < 0) return 2;
  const std::string path = std::string(self.data()) + suffix;
  ::execv(path.c_str(), argv);
  std::perror(path.c_str());
  return 2;
}

}  // namespace aspen::sim
