// The field codec of messages between nodes. Integers are little-endian and as wide as their type.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <variant>

#include "node/base/bytes.h"
#include "node/base/fields.h"
#include "node/base/ids.h"

namespace aspen::wire {

// Makes `variant` hold its alternative of that index. False if there is none.
template <std::size_t I = 0, class Variant>
bool choose_alternative(Variant& variant, std::size_t index) {
  if constexpr (I < std::variant_size_v<Variant>) {
    if (index != I) return choose_alternative<I + 1>(variant, index);
    variant.template emplace<I>();
  }
  return I < std::variant_size_v<Variant>;
}

// The fields of these ids are the same in every message.
template <class Io, class T>
void id_fields(Io& io, T& id) {
  if constexpr (Is<T, LogId>) {
    io(id.term, id.index);
  } else if constexpr (Is<T, PeerId>) {
    io(id.id, id.incarnation);
  } else if constexpr (Is<T, Incarnation>) {
    io(id.high, id.low);
  } else {
    io(id.value);
  }
}

struct FixedWidth {
  static void put(Writer& out, std::unsigned_integral auto value) {
    out.raw({reinterpret_cast<const char*>(&value), sizeof(value)});
  }
  static void get(Reader& in, std::uint8_t& value) { value = in.u8(); }
  static void get(Reader& in, std::uint16_t& value) { value = in.u16(); }
  static void get(Reader& in, std::uint32_t& value) { value = in.u32(); }
  static void get(Reader& in, std::uint64_t& value) { value = in.u64(); }
  static void parts(auto& io, auto& id) { id_fields(io, id); }
};
using FieldWriter = BasicFieldWriter<FixedWidth>;
using FieldReader = BasicFieldReader<FixedWidth>;

}  // namespace aspen::wire
