// Bytes in order, in blocks that do not move: what was appended stays where it is until it is
// dropped. An empty queue holds one block at most.
//
// Owner and thread: a Channel's.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <memory>
#include <span>
#include <string_view>

#include "node/base/assert.h"

namespace aspen::net::quic {

class ByteQueue {
 public:
  static constexpr std::size_t block_bytes = 16 * 1024;

  [[nodiscard]] std::size_t size() const noexcept { return end_ - begin_; }
  [[nodiscard]] bool empty() const noexcept { return end_ == begin_; }

  void append(std::string_view bytes) {
    while (!bytes.empty()) {
      const std::size_t used = end_ % block_bytes;
      if (end_ / block_bytes == blocks_.size()) {
        blocks_.push_back(std::make_unique_for_overwrite<Block>());
      }
      const std::size_t here = std::min(bytes.size(), block_bytes - used);
      std::memcpy(blocks_[end_ / block_bytes]->data() + used, bytes.data(), here);
      end_ += here;
      bytes.remove_prefix(here);
    }
  }

  // What lies together from `offset` on; empty at the end.
  [[nodiscard]] std::span<std::uint8_t> at(std::size_t offset) noexcept {
    ASPEN_ASSERT(offset <= size());
    const std::size_t from = begin_ + offset;
    if (from == end_) return {};
    const std::size_t block_end = (from / block_bytes + 1) * block_bytes;
    return {blocks_[from / block_bytes]->data() + from % block_bytes,
            std::min(block_end, end_) - from};
  }

  // From the front. Precondition: there are so many.
  void drop(std::size_t bytes) {
    ASPEN_ASSERT(bytes <= size());
    begin_ += bytes;
    if (begin_ == end_) {
      begin_ = end_ = 0;
      if (blocks_.size() > 1) blocks_.resize(1);
    }
    while (begin_ >= block_bytes) {
      blocks_.pop_front();
      begin_ -= block_bytes;
      end_ -= block_bytes;
    }
  }

 private:
  using Block = std::array<std::uint8_t, block_bytes>;

  std::deque<std::unique_ptr<Block>> blocks_;
  std::size_t begin_ = 0;  // in the first block
  std::size_t end_ = 0;
};

}  // namespace aspen::net::quic
