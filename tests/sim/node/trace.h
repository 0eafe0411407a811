// The story of a run, line by line.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "node/base/checksum.h"
#include "tests/sim/course.h"

namespace aspen::sim::node {

inline constexpr std::size_t nobody = 255;

struct TraceLine {
  Time at = 0;
  std::size_t node = nobody;
  std::string text;
};

inline std::string to_string(const TraceLine& line) {
  const std::string who = line.node == nobody ? "  " : "n" + std::to_string(line.node + 1);
  return fmt::format("{:11.6f} {} {}", static_cast<double>(line.at) / second, who, line.text);
}

class Trace : public TraceRing<TraceLine> {
 public:
  using TraceRing::TraceRing;

  // A line about a node, or about none.
  void add(Time now, std::size_t node, std::string text) {
    hash_ = checksum64(text, hash_ + now * 256 + node);
    keep({now, node, std::move(text)});
  }
  // Into the hash alone.
  void fold(std::uint64_t value) noexcept { hash_ = (hash_ ^ value) * 0x9e3779b97f4a7c15; }
};

}  // namespace aspen::sim::node
