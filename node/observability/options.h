// The settings of a member's diagnostics.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "node/base/time.h"

namespace aspen::observability {

// What slow requests and spans show of a key.
enum class ShownKeys : std::uint8_t { full, prefix, none };

inline constexpr std::uint32_t sampling_rate_max = 1'000'000;
inline constexpr std::size_t prefix_depth_max = 16;
inline constexpr std::size_t prefix_metrics_max = 100;

struct Options {
  // Zero turns either off. The second is for the stages apply and read together.
  Duration slow_request = std::chrono::milliseconds(300);
  Duration slow_apply = std::chrono::milliseconds(100);
  ShownKeys shown_keys = ShownKeys::full;
  std::size_t prefix_depth = 2;
  std::size_t prefix_metrics = 0;   // how many prefixes get series
  std::string tracing_url{};        // empty: no tracing
  std::uint32_t sampling_rate = 0;  // per million requests that bring no trace context
  std::string service_name = "aspen";
  std::string instance_id{};
};

}  // namespace aspen::observability
