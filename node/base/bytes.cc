#include "node/base/bytes.h"

#include <array>
#include <atomic>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "node/base/assert.h"

namespace aspen {

struct Bytes::Block {
  std::atomic<std::uint32_t> references{1};
  bool adopted = false;  // a StringBlock; otherwise the bytes follow this header
  std::size_t capacity_bytes = 0;
};

struct Bytes::StringBlock : Block {
  std::string text;
};

Bytes Bytes::adopt(std::string&& text) {
  Bytes bytes;
  if (text.empty()) return bytes;
  auto block = std::make_unique<StringBlock>();
  block->text = std::move(text);
  block->adopted = true;
  block->capacity_bytes = block->text.capacity();
  bytes.view_ = block->text;
  bytes.block_ = block.release();
  ASPEN_ASSERT(bytes.retained_bytes() >= bytes.size());
  return bytes;
}

Bytes::Bytes(std::string_view text) {
  if (text.empty()) return;
  BytesBuilder builder(text.size());
  builder.append(text);
  *this = builder.finish();
  ASPEN_ASSERT(size() == text.size());
}

Bytes::Bytes(const Bytes& other) noexcept : block_(other.block_), view_(other.view_) {
  if (block_ != nullptr) block_->references.fetch_add(1, std::memory_order_relaxed);
}

Bytes& Bytes::operator=(const Bytes& other) noexcept {
  Bytes copy(other);
  std::swap(block_, copy.block_);
  std::swap(view_, copy.view_);
  return *this;
}

Bytes& Bytes::operator=(Bytes&& other) noexcept {
  std::swap(block_, other.block_);
  std::swap(view_, other.view_);
  return *this;
}

void Bytes::release() noexcept {
  ASPEN_ASSERT(block_ != nullptr);
  const std::uint32_t before = block_->references.fetch_sub(1, std::memory_order_acq_rel);
  ASPEN_ASSERT(before > 0);
  if (before == 1 && block_->adopted) {
    std::default_delete<StringBlock>()(static_cast<StringBlock*>(block_));
  } else if (before == 1) {
    std::destroy_at(block_);
    std::free(block_);
  }
  block_ = nullptr;
}

Bytes Bytes::slice(std::size_t offset, std::size_t size_bytes) const noexcept {
  ASPEN_ASSERT(offset <= size());
  ASPEN_ASSERT(size_bytes <= size() - offset);
  Bytes part(*this);
  part.view_ = view_.substr(offset, size_bytes);
  return part;
}

std::size_t Bytes::retained_bytes() const noexcept {
  return block_ == nullptr ? 0 : block_->capacity_bytes;
}

Bytes Bytes::compact() const {
  ASPEN_ASSERT(size() <= retained_bytes());
  return size() >= retained_bytes() - size() ? *this : Bytes(view_);
}

BytesBuilder::BytesBuilder(std::size_t capacity_bytes) : capacity_bytes_(capacity_bytes) {
  if (capacity_bytes == 0) return;
  void* memory = std::malloc(sizeof(Bytes::Block) + capacity_bytes);
  ASPEN_ASSERT(memory != nullptr);
  bytes_.block_ = std::construct_at(static_cast<Bytes::Block*>(memory));
  bytes_.block_->capacity_bytes = capacity_bytes;
}

// Behind the view, ours alone, and writable.
char* BytesBuilder::memory() noexcept {
  ASPEN_ASSERT(bytes_.block_ != nullptr);
  return reinterpret_cast<char*>(bytes_.block_) + sizeof(Bytes::Block);
}

void BytesBuilder::append(std::string_view part) noexcept {
  ASPEN_ASSERT(part.size() <= left());
  if (part.empty()) return;
  std::memcpy(memory() + size(), part.data(), part.size());
  filled(part.size());
}

std::span<char> BytesBuilder::spare() noexcept {
  if (bytes_.block_ == nullptr) return {};
  return {memory() + size(), left()};
}

void BytesBuilder::filled(std::size_t size_bytes) noexcept {
  ASPEN_ASSERT(size_bytes <= left());
  if (size_bytes > 0) bytes_.view_ = std::string_view(memory(), size() + size_bytes);
}

Bytes BytesBuilder::finish() noexcept {
  capacity_bytes_ = 0;
  if (bytes_.empty()) bytes_ = Bytes();
  return std::exchange(bytes_, Bytes());
}

namespace {

template <class T>
void put_little_endian(std::string& text, T v) {
  const auto bytes = std::bit_cast<std::array<char, sizeof(T)>>(v);
  text.append(bytes.data(), bytes.size());
}

}  // namespace

Writer& Writer::u8(std::uint8_t v) {
  text_.push_back(static_cast<char>(v));
  return *this;
}
Writer& Writer::u16(std::uint16_t v) {
  put_little_endian(text_, v);
  return *this;
}
Writer& Writer::u32(std::uint32_t v) {
  put_little_endian(text_, v);
  return *this;
}
Writer& Writer::u64(std::uint64_t v) {
  put_little_endian(text_, v);
  return *this;
}

Writer& Writer::varint(std::uint64_t v) {
  while (v >= 0x80U) {
    text_.push_back(static_cast<char>((v & 0x7fU) | 0x80U));
    v >>= 7U;
  }
  text_.push_back(static_cast<char>(v));
  return *this;
}

Writer& Writer::bytes(std::string_view v) {
  varint(v.size());
  text_.append(v);
  return *this;
}

Writer& Writer::raw(std::string_view v) {
  text_.append(v);
  return *this;
}

void Reader::fail() noexcept {
  ok_ = false;
  rest_ = {};
}

std::string_view Reader::raw(std::size_t size_bytes) noexcept {
  if (size_bytes > rest_.size()) {
    fail();
    return {};
  }
  const std::string_view part = rest_.substr(0, size_bytes);
  rest_.remove_prefix(size_bytes);
  return part;
}

std::string to_big_endian(std::uint64_t value, std::size_t size_bytes) {
  ASPEN_ASSERT(size_bytes <= sizeof(value));
  std::string bytes(size_bytes, '\0');
  for (; size_bytes > 0; value >>= 8U) bytes[--size_bytes] = static_cast<char>(value);
  return bytes;
}

std::uint64_t from_big_endian(std::string_view bytes) noexcept {
  std::uint64_t value = 0;
  for (const char byte : bytes) value = value << 8U | static_cast<std::uint8_t>(byte);
  return value;
}

std::uint64_t Reader::long_varint() noexcept {
  std::uint64_t v = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const std::uint8_t byte = u8();
    if (!ok_) return 0;
    if (shift == 63 && byte > 1) break;
    v |= static_cast<std::uint64_t>(byte & 0x7fU) << shift;
    if (byte < 0x80U) return v;
  }
  fail();
  return 0;
}

std::string_view Reader::bytes() noexcept {
  const std::uint64_t size_bytes = varint();
  if (size_bytes > rest_.size()) {
    fail();
    return {};
  }
  return raw(size_bytes);
}

std::string_view Reader::bytes_up_to(std::size_t bytes_max) noexcept {
  const std::string_view text = bytes();
  if (text.size() > bytes_max) fail();
  return ok() ? text : std::string_view();
}

}  // namespace aspen
