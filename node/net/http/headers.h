// The headers of a request, with :method and :path also for HTTP/1.1. They are packed into one
// string because a gRPC call has about ten of them, and an allocation for each would show in a
// profile.
//
// Thread: one at a time. Bound: headers_bytes_max.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace aspen::net::http {

// Counted as HTTP/2 does: 32 bytes more for each field.
inline constexpr std::size_t headers_bytes_max = 16 * 1024;

class Headers {
 public:
  // Headers beyond the bound are dropped.
  void add(std::string_view name, std::string_view value);
  [[nodiscard]] std::size_t size_bytes() const noexcept { return text_.size(); }
  [[nodiscard]] bool too_large() const noexcept { return counted_ > headers_bytes_max; }
  // The first with that name; `name` is in lower case. Valid until the next add().
  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const noexcept;

 private:
  std::string text_;  // for each field the lengths of name and value, then both
  std::size_t counted_ = 0;
};

}  // namespace aspen::net::http
