#include "node/observability/trace_context.h"

#include <cstddef>

#include "node/base/text.h"

namespace aspen::observability {

std::optional<TraceParent> parse_traceparent(std::string_view header) noexcept {
  constexpr std::string_view shape = "vv-tttttttttttttttttttttttttttttttt-ssssssssssssssss-ff";
  if (header.size() < shape.size() || header.starts_with("ff")) return std::nullopt;
  // A later version may add fields.
  if (header.size() > shape.size() && (header.starts_with("00") || header[shape.size()] != '-')) {
    return std::nullopt;
  }
  for (std::size_t i = 0; i < shape.size(); ++i) {
    const std::string_view allowed = shape[i] == '-' ? "-" : "0123456789abcdef";
    if (allowed.find(header[i]) == std::string_view::npos) return std::nullopt;
  }
  const auto number = [header](std::size_t at, std::size_t digits) {
    return parse_number<std::uint64_t>(header.substr(at, digits), 16).value_or(0);
  };
  const TraceParent parent{
      {number(3, 16), number(19, 16)}, number(36, 16), (number(53, 2) & 1U) != 0};
  if (parent.trace == TraceId{} || parent.span == 0) return std::nullopt;
  return parent;
}

}  // namespace aspen::observability
