// The header traceparent of W3C Trace Context. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace aspen::observability {

using TraceId = std::array<std::uint64_t, 2>;  // the high half first

struct TraceParent {
  TraceId trace{};
  std::uint64_t span = 0;
  bool sampled = false;
  friend bool operator==(const TraceParent&, const TraceParent&) = default;
};

// Nothing if the header is invalid: then the request starts a trace of its own.
[[nodiscard]] std::optional<TraceParent> parse_traceparent(std::string_view header) noexcept;

}  // namespace aspen::observability
