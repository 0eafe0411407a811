#include "node/net/http/headers.h"

#include <cstdint>
#include <cstring>

namespace aspen::net::http {
namespace {

struct Lengths {
  std::uint32_t name = 0;
  std::uint32_t value = 0;
};

constexpr std::size_t field_overhead_bytes = 32;
constexpr std::size_t usual_head_bytes = 384;

}  // namespace

void Headers::add(std::string_view name, std::string_view value) {
  counted_ += name.size() + value.size() + field_overhead_bytes;
  if (too_large()) return;
  if (text_.empty()) text_.reserve(usual_head_bytes);
  const Lengths lengths{static_cast<std::uint32_t>(name.size()),
                        static_cast<std::uint32_t>(value.size())};
  text_.append(reinterpret_cast<const char*>(&lengths), sizeof(lengths));
  text_.append(name).append(value);
}

std::optional<std::string_view> Headers::find(std::string_view name) const noexcept {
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

}  // namespace aspen::net::http
