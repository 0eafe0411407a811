// The schemas of ractor's few small protobuf messages. A message names its fields
// once, in the order of their numbers:
//
//   struct Actor {
//     std::uint64_t pid = 0;
//     std::optional<std::string_view> name;
//     static void fields(auto& self, auto& each) {
//       each.number(1, self.pid);
//       each.text(2, self.name);
//     }
//   };
//
// and Output and Input do the rest. Views lie in the input. Numbers of fields are below 16.
// Pure; foreign bytes are hostile until parse() has accepted them.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::ractor {

// Entries of one list: an input takes memory in proportion to its size.
inline constexpr std::size_t list_entries_max = 1U << 18U;

[[nodiscard]] constexpr std::size_t varint_bytes(std::uint64_t v) noexcept {
  return static_cast<std::size_t>(70 - std::countl_zero(v | 1U)) / 7;
}

// Takes the place of the string of an Output, to measure what would be appended.
struct ByteCount {
  std::size_t bytes = 0;
  void append(std::string_view v) noexcept { bytes += v.size(); }
};

void append_varint(std::string& out, std::uint64_t v);
inline void append_varint(ByteCount& out, std::uint64_t v) noexcept {
  out.bytes += varint_bytes(v);
}

// What a message takes.
template <class M>
[[nodiscard]] std::size_t encoded_bytes(const M& message);

// Appends a message. What has its default value is left out, as everybody does.
template <class Sink>
class Output {
 public:
  explicit Output(Sink& out) noexcept : out_(out) {}

  void number(unsigned field, std::uint64_t v) {
    if (v != 0) value(field, v);
  }
  void number(unsigned field, const std::optional<std::uint64_t>& v) {
    if (v.has_value()) value(field, *v);
  }
  void numbers(unsigned field, const std::vector<std::uint64_t>& all) {
    if (all.empty()) return;
    ByteCount packed;
    for (const std::uint64_t each : all) append_varint(packed, each);
    block(field, packed.bytes);
    for (const std::uint64_t each : all) varint(each);
  }
  void bytes(unsigned field, std::string_view v) {
    if (!v.empty()) present(field, v);
  }
  void bytes(unsigned field, const std::optional<std::string_view>& v) {
    if (v.has_value()) present(field, *v);
  }
  template <class T>
  void text(unsigned field, const T& v) {
    bytes(field, v);
  }
  template <class M>
  void message(unsigned field, const M& message) {
    const std::size_t size_bytes = encoded_bytes(message);
    block(field, size_bytes);
    if constexpr (std::same_as<Sink, ByteCount>) {
      out_.bytes += size_bytes;
    } else {
      M::fields(message, *this);
    }
  }
  template <class M>
  void list(unsigned field, const std::vector<M>& all) {
    for (const M& each : all) message(field, each);
  }
  // The head of a field that holds so many bytes.
  void block(unsigned field, std::size_t size_bytes) {
    varint((field << 3U) | 2U);
    varint(size_bytes);
  }

 private:
  void value(unsigned field, std::uint64_t v) {
    varint(field << 3U);
    varint(v);
  }
  void present(unsigned field, std::string_view v) {
    block(field, v.size());
    out_.append(v);
  }
  void varint(std::uint64_t v) { append_varint(out_, v); }

  Sink& out_;
};

template <class M>
std::size_t encoded_bytes(const M& message) {
  ByteCount count;
  Output output(count);
  M::fields(message, output);
  return count.bytes;
}

// One field of an input, which finds the member that it is for.
class Input {
 public:
  enum class Kind : std::uint8_t { varint = 0, fixed64 = 1, bytes = 2, fixed32 = 5 };

  // Takes the first field off the text. Precondition: the text is not empty.
  explicit Input(std::string_view& text) noexcept;

  // What is wrong with it, null if nothing.
  [[nodiscard]] const char* fault() const noexcept { return fault_; }
  [[nodiscard]] unsigned field() const noexcept { return field_; }
  [[nodiscard]] Kind kind() const noexcept { return kind_; }
  [[nodiscard]] std::string_view content() const noexcept { return bytes_; }

  template <class T>
  void number(unsigned field, T& v) noexcept {
    if (is(field, Kind::varint)) v = static_cast<T>(number_);
  }
  // Packed, or one by one.
  void numbers(unsigned field, std::vector<std::uint64_t>& all);
  template <class T>
  void bytes(unsigned field, T& v) noexcept {
    if (is(field, Kind::bytes)) v = bytes_;
  }
  // Of UTF-8.
  template <class T>
  void text(unsigned field, T& v) noexcept {
    if (is(field, Kind::bytes) && is_text()) v = bytes_;
  }
  template <class M>
  void message(unsigned field, M& message) {
    if (is(field, Kind::bytes)) fault_ = parse(bytes_, message);
  }
  template <class M>
  void list(unsigned field, std::vector<M>& all) {
    if (is(field, Kind::bytes) && has_room(all.size())) fault_ = parse(bytes_, all.emplace_back());
  }

  // Fills in the message, whose fields have their defaults. What is wrong, null if nothing. Fields
  // that the message does not know are passed over.
  template <class M>
  [[nodiscard]] static const char* parse(std::string_view text, M& message) {
    while (!text.empty()) {
      Input input(text);
      if (input.fault() == nullptr) M::fields(message, input);
      if (input.fault() != nullptr) return input.fault();
    }
    return nullptr;
  }

 private:
  // Whether this is that field. One of another kind is a fault.
  [[nodiscard]] bool is(unsigned field, Kind kind) noexcept;
  [[nodiscard]] bool is_text() noexcept;
  [[nodiscard]] bool has_room(std::size_t entries) noexcept;

  const char* fault_ = nullptr;
  unsigned field_ = 0;
  Kind kind_ = Kind::varint;
  std::uint64_t number_ = 0;
  std::string_view bytes_;
};

}  // namespace aspen::ractor
