#include "node/net/http2/request_head.h"

#include <charconv>
#include <cstdint>
#include <cstring>

namespace aspen::net::http2 {
namespace {

struct Lengths {
  std::uint32_t name = 0;
  std::uint32_t value = 0;
};

constexpr std::size_t field_overhead_bytes = 32;
constexpr std::size_t usual_head_bytes = 384;

constexpr Duration unit_of(char letter) noexcept {
  switch (letter) {
    case 'H':
      return std::chrono::hours(1);
    case 'M':
      return std::chrono::minutes(1);
    case 'S':
      return std::chrono::seconds(1);
    case 'm':
      return std::chrono::milliseconds(1);
    case 'u':
      return std::chrono::microseconds(1);
    case 'n':
      return std::chrono::nanoseconds(1);
    default:
      return Duration::zero();
  }
}

}  // namespace

void RequestHead::add(std::string_view name, std::string_view value) {
  counted_ += name.size() + value.size() + field_overhead_bytes;
  if (too_large()) return;
  if (text_.empty()) text_.reserve(usual_head_bytes);
  const Lengths lengths{static_cast<std::uint32_t>(name.size()),
                        static_cast<std::uint32_t>(value.size())};
  text_.append(reinterpret_cast<const char*>(&lengths), sizeof(lengths));
  text_.append(name).append(value);
}

std::optional<std::string_view> RequestHead::find(std::string_view name) const noexcept {
  std::string_view rest = text_;
  while (!rest.empty()) {
    Lengths lengths;
    std::memcpy(&lengths, rest.data(), sizeof(lengths));
    rest.remove_prefix(sizeof(lengths));
    if (rest.substr(0, lengths.name) == name) return rest.substr(lengths.name, lengths.value);
    rest.remove_prefix(std::size_t{lengths.name} + lengths.value);
  }
  return std::nullopt;
}

std::optional<Duration> parse_timeout(std::string_view text) noexcept {
  constexpr std::size_t digits_max = 8;
  constexpr std::int64_t hours_max = 24 * 365 * 100;  // keeps the product from overflowing
  if (text.size() < 2 || text.size() > digits_max + 1) return std::nullopt;
  const Duration unit = unit_of(text.back());
  std::int64_t count = 0;
  const char* end = text.data() + text.size() - 1;
  const auto [stopped, error] = std::from_chars(text.data(), end, count);
  if (unit == Duration::zero() || error != std::errc() || stopped != end || count < 0) {
    return std::nullopt;
  }
  if (unit == std::chrono::hours(1) && count > hours_max) count = hours_max;
  return unit * count;
}

bool is_grpc(std::string_view content_type) noexcept {
  constexpr std::string_view type = "application/grpc";
  if (!content_type.starts_with(type)) return false;
  const std::string_view rest = content_type.substr(type.size());
  return rest.empty() || rest.front() == '+' || rest.front() == ';';
}

}  // namespace aspen::net::http2
