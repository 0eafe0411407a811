// Where the seeds of a random test begin: ASPEN_SIM_FIRST, or 1.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace aspen::support {

inline std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* const text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

inline std::uint64_t first_seed() {
  return from_environment("ASPEN_SIM_FIRST", 1);
}

}  // namespace aspen::support
