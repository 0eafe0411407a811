// Bytes: an immutable byte string that is shared by counting references, so that an entry is
// encoded once and the same memory goes to the log, to the peers and to the state machine. A slice
// shares the memory of the whole. Copying costs one atomic increment; any thread may copy, read and
// destroy. Writer and Reader are the little-endian codec of our own formats; a Reader never reads
// beyond its input and turns foreign bytes into a failed state instead of an assertion.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace aspen {

static_assert(std::endian::native == std::endian::little, "the formats are those of the memory");

class Bytes {
 public:
  Bytes() noexcept = default;
  // Copies `text` into memory of its own (one allocation; none for an empty text).
  explicit Bytes(std::string_view text);
  // Takes over the memory of `text`, without a copy.
  [[nodiscard]] static Bytes adopt(std::string&& text);
  Bytes(const Bytes& other) noexcept;
  Bytes(Bytes&& other) noexcept
      : block_(std::exchange(other.block_, nullptr)), view_(std::exchange(other.view_, {})) {}
  Bytes& operator=(const Bytes& other) noexcept;
  Bytes& operator=(Bytes&& other) noexcept;
  ~Bytes() {
    if (block_ != nullptr) release();
  }

  [[nodiscard]] std::string_view view() const noexcept { return view_; }
  [[nodiscard]] const char* data() const noexcept { return view_.data(); }
  [[nodiscard]] std::size_t size() const noexcept { return view_.size(); }
  [[nodiscard]] bool empty() const noexcept { return view_.empty(); }
  // Shares this memory. Precondition: offset + size_bytes <= size().
  [[nodiscard]] Bytes slice(std::size_t offset, std::size_t size_bytes) const noexcept;
  // The memory that this keeps alive: for a slice, that of the whole.
  [[nodiscard]] std::size_t retained_bytes() const noexcept;
  // For long storage: shares the memory if it uses at least half of it, and copies otherwise.
  [[nodiscard]] Bytes compact() const;

  friend bool operator==(const Bytes& a, const Bytes& b) noexcept { return a.view_ == b.view_; }

 private:
  friend class BytesBuilder;
  struct Block;
  struct StringBlock;
  void release() noexcept;

  Block* block_ = nullptr;
  std::string_view view_;
};

// Memory of a fixed size that is filled once, from front to back, and becomes Bytes without a copy.
class BytesBuilder {
 public:
  BytesBuilder() noexcept = default;
  // Allocates once.
  explicit BytesBuilder(std::size_t capacity_bytes);

  // Precondition: part.size() <= left().
  void append(std::string_view part) noexcept;
  // The memory that is not filled yet, for a read straight into it; filled() then counts it.
  [[nodiscard]] std::span<char> spare() noexcept;
  // Precondition: size_bytes <= left().
  void filled(std::size_t size_bytes) noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return bytes_.view_.size(); }
  [[nodiscard]] std::size_t left() const noexcept { return capacity_bytes_ - size(); }
  // What was filled so far. The builder is empty afterwards, with no capacity.
  [[nodiscard]] Bytes finish() noexcept;

 private:
  [[nodiscard]] char* memory() noexcept;

  Bytes bytes_;  // nobody else refers to it until finish()
  std::size_t capacity_bytes_ = 0;
};

// For the formats of others, of at most 8 bytes.
[[nodiscard]] std::string to_big_endian(std::uint64_t value, std::size_t size_bytes = 8);
[[nodiscard]] std::uint64_t from_big_endian(std::string_view bytes) noexcept;

// Appends to a string that it owns. Integers are little-endian; a varint is LEB128; `bytes` is a
// varint length followed by the bytes.
class Writer {
 public:
  Writer& u8(std::uint8_t v);
  Writer& u16(std::uint16_t v);
  Writer& u32(std::uint32_t v);
  Writer& u64(std::uint64_t v);
  Writer& varint(std::uint64_t v);
  Writer& bytes(std::string_view v);
  Writer& raw(std::string_view v);

  void reserve(std::size_t size_bytes) { text_.reserve(size_bytes); }
  void clear() noexcept { text_.clear(); }
  [[nodiscard]] std::size_t size() const noexcept { return text_.size(); }
  [[nodiscard]] std::string_view view() const noexcept { return text_; }
  [[nodiscard]] std::string take() noexcept { return std::exchange(text_, {}); }

 private:
  std::string text_;
};

// Reads what a Writer wrote. After a read beyond the end or a malformed varint `ok()` is false and
// every further read gives zero or an empty view; the caller checks once, at the end.
class Reader {
 public:
  explicit Reader(std::string_view text) noexcept : rest_(text) {}

  [[nodiscard]] std::uint8_t u8() noexcept { return number<std::uint8_t>(); }
  [[nodiscard]] std::uint16_t u16() noexcept { return number<std::uint16_t>(); }
  [[nodiscard]] std::uint32_t u32() noexcept { return number<std::uint32_t>(); }
  [[nodiscard]] std::uint64_t u64() noexcept { return number<std::uint64_t>(); }
  [[nodiscard]] std::uint64_t varint() noexcept {
    if (rest_.empty() || static_cast<std::uint8_t>(rest_.front()) >= 0x80U) return long_varint();
    return u8();
  }
  // A view into the input.
  [[nodiscard]] std::string_view bytes() noexcept;
  // The same; more than `bytes_max` of them are a failure.
  [[nodiscard]] std::string_view bytes_up_to(std::size_t bytes_max) noexcept;
  [[nodiscard]] std::string_view raw(std::size_t size_bytes) noexcept;

  void fail() noexcept;
  [[nodiscard]] bool ok() const noexcept { return ok_; }
  // All was read, and nothing failed.
  [[nodiscard]] bool done() const noexcept { return ok_ && rest_.empty(); }
  [[nodiscard]] std::size_t left() const noexcept { return rest_.size(); }
  [[nodiscard]] std::string_view rest() const noexcept { return rest_; }

 private:
  template <class T>
  [[nodiscard]] T number() noexcept {
    T v = 0;
    if (rest_.size() < sizeof(T)) {
      fail();
    } else {
      std::memcpy(&v, rest_.data(), sizeof(T));
      rest_.remove_prefix(sizeof(T));
    }
    return v;
  }
  // Of more than one byte.
  [[nodiscard]] std::uint64_t long_varint() noexcept;

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace aspen
