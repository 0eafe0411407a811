// What a message of a ractor actor carries, and what an actor answers, as bytes. A variant of a
// message enum has its fields in the order of their declaration, without the reply port:
//
//   Rename(u64, String)       ArgumentWriter().number(id).text(name).take()
//
// Numbers are those of Rust from u8 to u64 and i8 to i64; a bool is a u8, a char is a u32. An
// answer has no fields and no lengths: number_bytes() makes one of a number, a text is one as it
// is. Pure.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/actors/ractor/wire.h"
#include "node/base/bytes.h"

namespace aspen::ractor {

template <class T>
concept Number = std::integral<T> && !std::same_as<T, bool>;

// The most significant byte first, as many as the type has.
template <Number T>
[[nodiscard]] std::string number_bytes(T v) {
  return to_big_endian(static_cast<std::uint64_t>(v), sizeof(T));
}
// Nothing if they are not as many as the type has.
template <Number T>
[[nodiscard]] std::optional<T> number_of(std::string_view bytes) {
  if (bytes.size() != sizeof(T)) return std::nullopt;
  return static_cast<T>(from_big_endian(bytes));
}

class ArgumentWriter {
 public:
  template <Number T>
  ArgumentWriter& number(T v) {
    return text(number_bytes(v));
  }
  // A String, or a Vec<u8>.
  ArgumentWriter& text(std::string_view v) {
    wire::append_length(v.size(), bytes_);
    bytes_.append(v);
    return *this;
  }
  [[nodiscard]] std::string take() noexcept { return std::exchange(bytes_, {}); }

 private:
  std::string bytes_;
};

// Foreign bytes: look at done() once all is read, before the values are used.
class ArgumentReader {
 public:
  explicit ArgumentReader(std::string_view bytes) noexcept : rest_(bytes) {}

  template <Number T>
  [[nodiscard]] T number() noexcept {
    const std::optional<T> v = number_of<T>(text());
    ok_ = ok_ && v.has_value();
    return v.value_or(T{});
  }
  // A view into the input.
  [[nodiscard]] std::string_view text() noexcept {
    const auto length = number_of<std::uint64_t>(rest_.substr(0, wire::frame_head_bytes));
    if (!length || rest_.size() - wire::frame_head_bytes < *length) {
      ok_ = false;
      return {};
    }
    const std::string_view text = rest_.substr(wire::frame_head_bytes, *length);
    rest_.remove_prefix(wire::frame_head_bytes + text.size());
    return text;
  }
  // All was read, and nothing else was there.
  [[nodiscard]] bool done() const noexcept { return ok_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace aspen::ractor
