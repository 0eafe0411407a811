// Writes and reads the fields of a message. Both classes have the same calls, so one function
// `fields(io, message)` serves both directions, and the two cannot drift apart.
//
// Strings and lists begin with their size as a varint. The `Format` encodes the rest: integers and
// enumerations with put() and get(), and any other type by listing its fields in parts().
//
// A reader takes hostile bytes: after a failure it reads zeros, and its caller checks once.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include "node/base/assert.h"
#include "node/base/bytes.h"

namespace aspen {

template <class M, class T>
concept Is = std::same_as<std::remove_const_t<M>, T>;

template <class Format>
struct BasicFieldWriter {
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
    if constexpr (std::is_scalar_v<T>) {
      Format::put(out, value);
    } else {
      Format::parts(*this, value);
    }
  }
  void put(const std::string& value) { out.bytes(value); }
  template <class T>
  void put(const std::vector<T>& items) {
    list(items, SIZE_MAX, [this](const T& item) { this->put(item); });
  }
  template <std::size_t N>
  void put(const std::array<std::uint8_t, N>& bytes) {
    for (const std::uint8_t byte : bytes) out.u8(byte);
  }
};

template <class Format>
struct BasicFieldReader {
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

  template <class T>
  void get(T& value) {
    if constexpr (std::is_scalar_v<T>) {
      Format::get(in, value);
    } else {
      Format::parts(*this, value);
    }
  }
  void get(std::string& value) { value = in.bytes(); }
  template <class T>
  void get(std::vector<T>& items) {
    list(items, SIZE_MAX, [this](T& item) { this->get(item); });
  }
  template <std::size_t N>
  void get(std::array<std::uint8_t, N>& bytes) {
    for (std::uint8_t& byte : bytes) byte = in.u8();
  }
};

}  // namespace aspen
