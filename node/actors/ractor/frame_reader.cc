#include "node/actors/ractor/frame_reader.h"

#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

#include "node/actors/ractor/wire.h"
#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/limits.h"

namespace aspen::ractor {

namespace {

std::uint64_t length_of(const char* head) {
  return from_big_endian({head, wire::frame_head_bytes});
}

}  // namespace

FrameReader::FrameReader(std::size_t body_bytes_max)
    : body_bytes_max_(body_bytes_max),
      capacity_bytes_(limits::link_read_bytes),
      buffer_(std::make_unique_for_overwrite<char[]>(capacity_bytes_)) {}

void FrameReader::move_to(std::size_t capacity_bytes) {
  ASPEN_ASSERT(buffered() <= capacity_bytes);
  auto buffer = std::make_unique_for_overwrite<char[]>(capacity_bytes);
  std::memcpy(buffer.get(), buffer_.get() + begin_, buffered());
  buffer_ = std::move(buffer);
  capacity_bytes_ = capacity_bytes;
  end_ -= std::exchange(begin_, 0);
}

Result<cluster::Framing::Filled> FrameReader::fill(Stream& stream) {
  if (buffered() == capacity_bytes_) {
    move_to(2 * capacity_bytes_);
  } else if (capacity_bytes_ > limits::link_read_bytes && empty()) {
    move_to(limits::link_read_bytes);
  } else if (begin_ > 0) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, buffered());
    end_ -= std::exchange(begin_, 0);
  }
  const std::span<char> space(buffer_.get() + end_, capacity_bytes_ - end_);
  ASPEN_ASSERT(!space.empty());
  const Result<std::size_t> bytes = stream.read(space);
  if (!bytes) return tl::unexpected<Error>(bytes.error());
  ASPEN_ASSERT(*bytes <= space.size());
  end_ += *bytes;
  return cluster::Framing::Filled{*bytes, *bytes < space.size()};
}

Result<std::optional<std::string_view>> FrameReader::front() const noexcept {
  if (buffered() < wire::frame_head_bytes) return std::nullopt;
  const std::uint64_t length = length_of(buffer_.get() + begin_);
  if (length > body_bytes_max_) {
    return fail(Code::invalid_argument, "frame is too large", length);
  }
  if (buffered() - wire::frame_head_bytes < length) return std::nullopt;
  return std::string_view(buffer_.get() + begin_ + wire::frame_head_bytes, length);
}

void FrameReader::pop() noexcept {
  const auto body = front();
  ASPEN_ASSERT(body.has_value() && body->has_value());
  begin_ += wire::frame_head_bytes + (*body)->size();
}

}  // namespace aspen::ractor
