#include "node/api/rpc/message_reader.h"

#include <zlib.h>

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/net/http/buffers.h"

namespace aspen::rpc {
namespace {

Status too_large(std::size_t bytes, std::size_t bytes_max) {
  return {StatusCode::resource_exhausted, "Received message larger than max (" +
                                              std::to_string(bytes) + " vs. " +
                                              std::to_string(bytes_max) + ")"};
}

}  // namespace

void MessageReader::append(std::string_view bytes) {
  if (read_bytes_ > 0) bytes_.erase(0, std::exchange(read_bytes_, 0));
  bytes_.append(bytes);
}

std::size_t MessageReader::trim() {
  if (!unpacked_.empty()) net::http::free_buffer(unpacked_);
  net::http::trim_buffer(bytes_, read_bytes_);
  return bytes_.capacity();
}

// Precondition: the prefix is there.
std::size_t MessageReader::length() const noexcept {
  return from_big_endian({&bytes_[read_bytes_ + 1], message_prefix_bytes - 1});
}

std::optional<Status> MessageReader::refusal() const {
  if (damaged_) return damaged_;
  if (held_bytes() < message_prefix_bytes) return std::nullopt;
  const char flag = bytes_[read_bytes_];
  if (flag != 0 && flag != 1) return Status{StatusCode::internal, "malformed message"};
  if (flag == 1 && encoding_ == Encoding::identity) {
    return Status{StatusCode::internal, "compressed message without grpc-encoding"};
  }
  if (length() > bytes_max_) return too_large(length(), bytes_max_);
  return std::nullopt;
}

std::optional<std::string_view> MessageReader::next() {
  ASPEN_ASSERT(!refusal());
  if (held_bytes() < message_prefix_bytes) return std::nullopt;
  const std::size_t size_bytes = length();
  if (held_bytes() - message_prefix_bytes < size_bytes) return std::nullopt;
  const bool packed = bytes_[read_bytes_] == 1;
  const std::string_view message =
      std::string_view(bytes_).substr(read_bytes_ + message_prefix_bytes, size_bytes);
  read_bytes_ += message_prefix_bytes + size_bytes;
  if (!packed) return message;
  if (!unpack(message)) return std::nullopt;
  return unpacked_;
}

// False: damaged_ says why.
bool MessageReader::unpack(std::string_view packed) {
  constexpr int gzip_window_bits = 16 + MAX_WBITS;
  constexpr std::size_t first_bytes = 4096;
  z_stream stream{};
  if (::inflateInit2(&stream, gzip_window_bits) != Z_OK) {
    damaged_ = {StatusCode::resource_exhausted, "not enough memory to decompress the message"};
    return false;
  }
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));  // it only reads
  stream.avail_in = static_cast<uInt>(packed.size());
  int result = Z_OK;
  unpacked_.clear();
  while (result == Z_OK && unpacked_.size() - stream.avail_out <= bytes_max_) {
    if (stream.avail_out == 0) {
      const std::size_t before = unpacked_.size();
      unpacked_.resize(std::max(first_bytes, 2 * before));
      stream.next_out = reinterpret_cast<Bytef*>(unpacked_.data() + before);
      stream.avail_out = static_cast<uInt>(unpacked_.size() - before);
    }
    result = ::inflate(&stream, Z_NO_FLUSH);
    // A gzip stream is a series of members (RFC 1952), and the message is all of them.
    if (result == Z_STREAM_END && stream.avail_in > 0) result = ::inflateReset(&stream);
  }
  unpacked_.erase(unpacked_.size() - stream.avail_out);
  ::inflateEnd(&stream);
  if (unpacked_.size() > bytes_max_) {
    damaged_ = too_large(unpacked_.size(), bytes_max_);
  } else if (result != Z_STREAM_END) {
    damaged_ = {StatusCode::internal, "the compressed message is corrupt"};
  }
  return !damaged_;
}

}  // namespace aspen::rpc
