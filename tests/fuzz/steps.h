// Inputs that are a row of steps. A mark parts them, not a length: bytes can then be put into one
// step, or taken out of it, and the steps behind it stay as they are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::fuzz {

inline constexpr std::string_view step_mark = "\xfe\xfd";

// The first `steps_max` of them.
[[nodiscard]] inline std::vector<std::string_view> steps_of(std::string_view input,
                                                            std::size_t steps_max) {
  std::vector<std::string_view> steps;
  while (!input.empty() && steps.size() < steps_max) {
    const std::size_t end = std::min(input.find(step_mark), input.size());
    steps.push_back(input.substr(0, end));
    input.remove_prefix(std::min(end + step_mark.size(), input.size()));
  }
  return steps;
}

inline void append_step(std::string_view step, std::string& input) {
  input.append(step).append(step_mark);
}

}  // namespace aspen::fuzz
