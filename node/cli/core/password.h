// Passwords from a file or a prompt, never from the command line, which other users can read.
// Failures are texts for people.
#pragma once

#include <string>
#include <tl/expected.hpp>

namespace aspen::cli {

using Password = tl::expected<std::string, std::string>;

inline constexpr const char* not_utf8 =
    "names and passwords must be UTF-8: check the encoding of the file or the terminal";

// The first line of the file; "-" is the standard input.
[[nodiscard]] Password read_password(const std::string& path);
// Without echo. `otherwise` says what to do if the standard input is not a terminal.
[[nodiscard]] Password ask_password(const std::string& prompt, const std::string& otherwise);

}  // namespace aspen::cli
