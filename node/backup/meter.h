// How far a long operation is, for a progress bar.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace aspen::backup {

struct Measure {
  enum class Unit : std::uint8_t { bytes, keys, entries };

  std::string_view stage;  // such as "saving"; each stage counts from zero
  std::uint64_t done = 0;
  std::uint64_t total = 0;  // 0: unknown
  Unit unit = Unit::bytes;
};

// Called often, possibly from several threads. Empty: the operation measures nothing.
using Meter = std::function<void(const Measure&)>;

}  // namespace aspen::backup
