// The frames of one stream. Memory grows with what has arrived, never with what a length claims,
// and shrinks again behind a large frame.
//
// Owner: a Session; its thread. Bound: twice the largest frame that the owner allows.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "node/actors/links/link_stream.h"
#include "node/base/error.h"
#include "node/port/transport.h"

namespace aspen::ractor {

class FrameReader {
 public:
  explicit FrameReader(std::size_t body_bytes_max);
  void set_body_max(std::size_t body_bytes_max) noexcept { body_bytes_max_ = body_bytes_max; }

  // One read of the stream. Precondition: front() said that there is none. Possible errors: those
  // of Stream::read.
  [[nodiscard]] Result<cluster::Framing::Filled> fill(Stream& stream);

  // The body of the first frame, the same until pop(); nothing if it is not whole yet. The view is
  // valid until the next fill(). Possible errors: invalid_argument (too large; detail: its length).
  [[nodiscard]] Result<std::optional<std::string_view>> front() const noexcept;
  // Precondition: front() gave a frame.
  void pop() noexcept;
  [[nodiscard]] bool empty() const noexcept { return begin_ == end_; }

 private:
  [[nodiscard]] std::size_t buffered() const noexcept { return end_ - begin_; }
  void move_to(std::size_t capacity_bytes);

  std::size_t body_bytes_max_;
  std::size_t capacity_bytes_;
  std::unique_ptr<char[]> buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace aspen::ractor
