// aspenctl's flags and exit status around its commands.
#pragma once

#include <cstddef>
#include <functional>
#include <iosfwd>
#include <string>
#include <vector>

namespace aspen::cli {

struct Environment {
  std::string endpoints;  // ASPEN_ENDPOINTS; empty if not set
  std::ostream& out;
  std::ostream& err;
  int out_descriptor = -1;     // behind `out`; -1: none whose reader could go away
  std::istream* in = nullptr;  // null: empty
  bool in_is_terminal = false;
  // The width of the terminal behind `err`. Empty: no terminal, so no progress bar.
  std::function<std::size_t()> err_columns{};
  bool out_is_terminal = false;
  bool is_kubectl_plugin = false;
  bool in_member_pod = false;  // of an AspenCluster
};

// Exit status: 0 done, 1 refused, 2 usage, 3 outcome unknown. `arguments` are without the program's
// name.
[[nodiscard]] int run(std::vector<std::string> arguments, const Environment& environment);

}  // namespace aspen::cli
