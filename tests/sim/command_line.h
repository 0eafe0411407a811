// Parses the command line of a simulator. runner.h declares run_main(), which uses it.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>

namespace aspen::sim {

// The exit status if the arguments end the program: they are wrong, or ask for help.
[[nodiscard]] std::optional<int> parse(CLI::App& app, int argc, char** argv);

}  // namespace aspen::sim
