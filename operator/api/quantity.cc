#include "operator/api/quantity.h"

#include <charconv>
#include <utility>

namespace aspen::api {

namespace {
constexpr double quantity_max = 0x1p60;
constexpr std::pair<std::string_view, double> suffixes[] = {
    {"", 1},        {"m", 1e-3},    {"k", 1e3},    {"M", 1e6},     {"G", 1e9},
    {"T", 1e12},    {"P", 1e15},    {"E", 1e18},   {"Ki", 0x1p10}, {"Mi", 0x1p20},
    {"Gi", 0x1p30}, {"Ti", 0x1p40}, {"Pi", 0x1p50}};
}  // namespace

std::optional<std::uint64_t> parse_quantity(std::string_view text, int scale) {
  double number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, code] = std::from_chars(text.data(), end, number);
  if (code != std::errc()) return std::nullopt;
  const std::string_view rest(stop, static_cast<std::size_t>(end - stop));
  for (const auto& [suffix, factor] : suffixes) {
    if (suffix != rest) continue;
    const double value = number * (factor * scale);
    const bool fits = value >= 0 && value <= quantity_max;
    return fits ? std::optional(static_cast<std::uint64_t>(value)) : std::nullopt;
  }
  return std::nullopt;
}

}  // namespace aspen::api
