// aspen-node: a node of an Aspen cluster.
#include <cstdio>
#include <string>
#include <vector>

#include "node/platform/posix/standard_streams.h"
#include "node/platform/posix/stop_signals.h"
#include "node/server/config/config.h"
#include "node/server/lifecycle.h"

ASPEN_OPEN_STANDARD_STREAMS_AT_START;

int main(int argc, char** argv) {
  const sigset_t signals = aspen::platform::posix::block_stop_signals();
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const aspen::config::CommandLine line =
      aspen::config::parse_command_line(arguments, aspen::environment_variables());
  if (!line.config) {
    std::fputs(line.text.c_str(), line.exit_status == 0 ? stdout : stderr);
    if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return line.exit_status;
    std::fputs("aspen-node: cannot write to standard output\n", stderr);
    return aspen::exit_usage;
  }
  const std::unique_ptr<aspen::LogSink> log = aspen::log_sink_of(*line.config);
  for (const std::string& warning : line.warnings) log->warn("node", warning);
  return aspen::run_node(*line.config, *log, signals).exit_status;
}
