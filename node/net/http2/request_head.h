// The head of a request: its fields as the client sent them, and what gRPC reads in them.
//
// Thread: one at a time. Bound: request_head_bytes_max.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/time.h"

namespace aspen::net::http2 {

// Counted as HTTP/2 does: 32 bytes more for each field.
inline constexpr std::size_t request_head_bytes_max = 16 * 1024;

class RequestHead {
 public:
  // A field beyond the bound is dropped, and those that follow.
  void add(std::string_view name, std::string_view value);
  [[nodiscard]] std::size_t size_bytes() const noexcept { return text_.size(); }
  [[nodiscard]] bool too_large() const noexcept { return counted_ > request_head_bytes_max; }
  // The first of that name; `name` is in small letters. Valid until the next add().
  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const noexcept;

 private:
  std::string text_;  // for each field the lengths of name and value, then both
  std::size_t counted_ = 0;
};

// Of the field grpc-timeout: up to eight digits and a unit, such as 250m. Empty if malformed.
[[nodiscard]] std::optional<Duration> parse_timeout(std::string_view text) noexcept;

// Whether the type is application/grpc, with or without a name for the encoding of messages.
[[nodiscard]] bool is_grpc(std::string_view content_type) noexcept;

}  // namespace aspen::net::http2
