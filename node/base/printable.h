// Stored bytes as text for a terminal or a message. Pure.
#pragma once

#include <algorithm>
#include <string>

namespace aspen {

// Replaces control characters with dots, because they would let a stored value drive the terminal.
[[nodiscard]] inline std::string printable(std::string text) {
  std::replace_if(
      text.begin(), text.end(),
      [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, '.');
  return text;
}

}  // namespace aspen
