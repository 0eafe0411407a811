// Writes and reads the fields of a message between nodes. Both classes have the same calls, so one
// function `fields(io, message)` serves both directions, and the two cannot drift apart. Integers
// are little-endian and as wide as their type.
//
// A FieldReader takes hostile bytes: after a failure it reads zeros, and its caller checks once.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/ids.h"

namespace aspen::wire {

template <class M, class T>
concept Is = std::same_as<std::remove_const_t<M>, T>;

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

struct FieldWriter {
  Writer out;

  void operator()(const auto&... each) { (put(each), ...); }
  // An enumerator or a bool, in one byte.
  void choice(auto value, auto /*max*/) { out.u8(static_cast<std::uint8_t>(value)); }
  void text(const std::string& value, std::size_t /*bytes_max*/) { out.bytes(value); }
  template <class T>
  void list(const std::vector<T>& items, std::size_t count_max, const auto& item_fields) {
    ASPEN_ASSERT(items.size() <= count_max);
    out.varint(items.size());
    for (const T& item : items) item_fields(item);
  }
  // Whether optional fields at the end of the message follow.
  static bool more(bool present) { return present; }
  static void require(bool /*condition*/) {}

  template <class T>
  void put(const T& value) {
    if constexpr (std::unsigned_integral<T>) {
      out.raw({reinterpret_cast<const char*>(&value), sizeof(value)});
    } else {
      id_fields(*this, value);
    }
  }
  template <std::size_t N>
  void put(const std::array<std::uint8_t, N>& bytes) {
    for (const std::uint8_t byte : bytes) out.u8(byte);
  }
};

struct FieldReader {
  Reader in;

  void operator()(auto&... each) { (get(each), ...); }
  template <class T>
  void choice(T& value, T max) {
    const std::uint8_t number = in.u8();
    require(number <= static_cast<std::uint8_t>(max));
    if (in.ok()) value = static_cast<T>(number);
  }
  void text(std::string& value, std::size_t bytes_max) { value = in.bytes_up_to(bytes_max); }
  template <class T>
  void list(std::vector<T>& items, std::size_t count_max, const auto& item_fields) {
    const std::uint64_t count = in.varint();
    require(count <= count_max);
    while (in.ok() && items.size() < count) item_fields(items.emplace_back());
  }
  [[nodiscard]] bool more(bool /*present*/) const { return in.left() > 0; }
  void require(bool condition) {
    if (!condition) in.fail();
  }

  void get(std::uint8_t& value) { value = in.u8(); }
  void get(std::uint16_t& value) { value = in.u16(); }
  void get(std::uint32_t& value) { value = in.u32(); }
  void get(std::uint64_t& value) { value = in.u64(); }
  template <class T>
  void get(T& id) {
    id_fields(*this, id);
  }
  template <std::size_t N>
  void get(std::array<std::uint8_t, N>& bytes) {
    for (std::uint8_t& byte : bytes) byte = in.u8();
  }
};

}  // namespace aspen::wire
