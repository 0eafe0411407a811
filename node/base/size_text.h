// A number of bytes as people read it, such as "12.5 MiB".
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "node/base/assert.h"

namespace aspen {

// Rounded down to a tenth of the largest unit that it holds at least once.
[[nodiscard]] inline std::string size_text(std::uint64_t bytes) {
  constexpr std::array<const char*, 5> units{" bytes", " KiB", " MiB", " GiB", " TiB"};
  std::size_t unit = 0;
  std::uint64_t size = 1;
  while (unit + 1 < units.size() && bytes / size >= 1024) {
    size *= 1024;
    ++unit;
  }
  ASPEN_ASSERT(bytes / size < 1024 || unit + 1 == units.size());
  std::string text = std::to_string(bytes / size);
  if (unit > 0) text += "." + std::to_string(bytes % size * 10 / size);
  return text + units[unit];
}

}  // namespace aspen
