// Where the seeds of a random test begin: ASPEN_SIM_FIRST, or 1.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace aspen::support {

inline std::uint64_t first_seed() {
  const char* const text = std::getenv("ASPEN_SIM_FIRST");
  return text == nullptr ? 1 : std::strtoull(text, nullptr, 10);
}

}  // namespace aspen::support
