// The words of a command line before CLI11 reads them: where it would take one for another, they
// are put right or refused. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace aspen {

using Words = std::vector<std::string>;

// `--key=` as two words, the second empty: CLI11 takes the next one for the value otherwise.
[[nodiscard]] Words split_empty_values(const Words& words);

// What is wrong if one of `keys`, which all take a value, has the next flag in its place: CLI11
// takes any word behind a flag for its value. Keys are without dashes.
[[nodiscard]] std::optional<std::string> flag_without_value(const Words& words, const Words& keys);

// CLI11 transforms for numeric options: each replaces a duration or size by a bare number in the
// option's unit, and returns an error message or an empty string. A bare number keeps its value.
[[nodiscard]] std::string convert_to_seconds(std::string& value);
[[nodiscard]] std::string convert_to_milliseconds(std::string& value);
[[nodiscard]] std::string convert_to_bytes(std::string& value);

}  // namespace aspen
