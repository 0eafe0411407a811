#include "node/actors/ractor/wire.h"

#include <type_traits>

#include "node/base/bytes.h"

namespace aspen::ractor::wire {

namespace {

struct Chosen {
  unsigned field = 0;
  std::string_view content;
};

// The one field of a oneof; of several the last counts.
const char* choose(std::string_view text, Chosen& chosen) {
  while (!text.empty()) {
    const Input input(text);
    if (input.fault() != nullptr) return input.fault();
    if (input.kind() == Input::Kind::bytes) chosen = {input.field(), input.content()};
  }
  return nullptr;
}

template <std::size_t I = 1>
Result<Message> parse_as(Part part, const Chosen& chosen) {
  if constexpr (I == std::variant_size_v<Message>) {
    return Message();
  } else {
    using M = std::variant_alternative_t<I, Message>;
    if (M::part != part || M::number != chosen.field) return parse_as<I + 1>(part, chosen);
    M message;
    const char* fault = Input::parse(chosen.content, message);
    if (fault != nullptr) return fail(Code::invalid_argument, fault);
    return Message(std::move(message));
  }
}

}  // namespace

Result<Message> decode(std::string_view body) {
  Chosen part;
  Chosen message;
  const char* fault = choose(body, part);
  if (fault == nullptr) fault = choose(part.content, message);
  if (fault != nullptr) return fail(Code::invalid_argument, fault);
  return parse_as(static_cast<Part>(part.field), message);
}

void append_length(std::uint64_t size_bytes, std::string& out) {
  out += to_big_endian(size_bytes);
}

}  // namespace aspen::ractor::wire
