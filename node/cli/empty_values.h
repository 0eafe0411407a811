// Refuses an empty value for an option that selects what a command deletes or overwrites. An empty
// value usually comes from an unset shell variable, and the default would select something else.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace aspen::cli {

// Returns the usage error, or an empty string. Precondition: `app` has parsed `arguments`.
[[nodiscard]] std::string empty_selector_error(const CLI::App& app,
                                               const std::vector<std::string>& arguments);

}  // namespace aspen::cli
