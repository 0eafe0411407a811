// Shell completion. The scripts only call `aspenctl __complete`, which answers from the grammar, so
// an installed script stays correct after an upgrade.
#pragma once

#include <CLI/CLI.hpp>
#include <span>
#include <string>

namespace aspen::cli {

// Precondition: `shell` is bash or zsh.
[[nodiscard]] std::string completion_script(const std::string& shell);

// One line "WORD:DESCRIPTION" for each way to complete the last of `words`. Empty: the shell
// completes file names.
[[nodiscard]] std::string complete(const CLI::App& app, std::span<const std::string> words);

// Null unless `word` is a flag of the command, or of one above it, that takes a value.
[[nodiscard]] const CLI::Option* flag_with_value(const CLI::App* command, const std::string& word);

}  // namespace aspen::cli
