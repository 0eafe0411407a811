// What a call holds of Calls::held_bytes, and when it is too much.
//
// Owner: the call, or the conversation itself. Thread: the server's.
#pragma once

#include <cstddef>
#include <utility>

#include "node/api/pipeline/status.h"
#include "node/base/limits.h"
#include "node/net/http2/home.h"

namespace aspen::net::http2 {

// What a call takes beside what it carries, here and in nghttp2.
inline constexpr std::size_t call_bytes = 1024;

class HeldBytes {
 public:
  explicit HeldBytes(Home& home) : home_(home) {}
  ~HeldBytes() { set(0); }
  HeldBytes(const HeldBytes&) = delete;
  HeldBytes& operator=(const HeldBytes&) = delete;

  void set(std::size_t bytes) noexcept {
    const std::size_t before = std::exchange(bytes_, bytes);
    home_.held_bytes = home_.held_bytes - before + bytes;
    home_.calls.held_bytes = home_.calls.held_bytes - before + bytes;
  }
  // A connection that holds little is served in any case.
  [[nodiscard]] bool crowded() const noexcept {
    return home_.calls.held_bytes > home_.calls.held_bytes_max &&
           home_.held_bytes > limits::answer_small_bytes;
  }

 private:
  Home& home_;
  std::size_t bytes_ = 0;
};

[[nodiscard]] inline pipeline::Status no_room() {
  return {pipeline::StatusCode::resource_exhausted,
          "no memory for the request: too many requests are in flight"};
}

}  // namespace aspen::net::http2
