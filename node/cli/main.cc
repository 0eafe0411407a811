#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <string_view>

#include "node/cli/command_line.h"
#include "node/platform/posix/standard_streams.h"

namespace {

std::size_t stderr_columns() {
  constexpr std::size_t usual = 80;
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : usual;
}

bool can_redraw(int descriptor) {
  const char* const term = std::getenv("TERM");
  return ::isatty(descriptor) != 0 && (term == nullptr || std::string_view(term) != "dumb");
}

}  // namespace

ASPEN_OPEN_STANDARD_STREAMS_AT_START;

int main(int argc, char** argv) {
  // What gRPC itself would print is in the errors, in words for people.
  ::setenv("GRPC_VERBOSITY", "NONE", 0);
  const char* endpoints = std::getenv("ASPEN_ENDPOINTS");
  aspen::cli::Environment environment{endpoints != nullptr ? endpoints : "",
                                      std::cout,
                                      std::cerr,
                                      STDOUT_FILENO,
                                      &std::cin,
                                      ::isatty(STDIN_FILENO) != 0};
  if (can_redraw(STDERR_FILENO)) environment.err_columns = stderr_columns;
  environment.out_is_terminal = can_redraw(STDOUT_FILENO);
  environment.is_kubectl_plugin = argc > 0 && std::string_view(argv[0]).ends_with("kubectl-aspen");
  environment.in_member_pod =
      std::getenv("KUBERNETES_SERVICE_HOST") != nullptr && std::getenv("ASPEN_NAME") != nullptr;
  return aspen::cli::run(std::vector<std::string>(argv + 1, argv + argc), environment);
}
