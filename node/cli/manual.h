// What the help of a command says besides its flags: an example, and the keys of -o json.
#pragma once

#include <CLI/CLI.hpp>

namespace aspen::cli {

// Gives each command below `app` its example and its keys, and `app` a help that fits a screen.
// Call it last: commands that are added later would inherit that help.
void add_manual(CLI::App& app);

}  // namespace aspen::cli
