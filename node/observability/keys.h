// Keys as people group and read them. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/base/text.h"
#include "node/base/utf8.h"

namespace aspen::observability {

// The length of the next longer prefix than the first `from` bytes; npos if there is none. A
// separator at `from` ends no level, so the first prefix of /a/b is /a/.
[[nodiscard]] inline std::size_t next_level(std::string_view key, std::size_t from,
                                            std::string_view separator) noexcept {
  const std::size_t at = key.find(separator, from + 1);
  return at == std::string_view::npos ? at : at + separator.size();
}

// At most `depth` levels. Empty if the key has no slash after its first byte.
[[nodiscard]] inline std::string_view prefix_of(std::string_view key, std::size_t depth) noexcept {
  std::size_t length = 0;
  for (; depth > 0; --depth) {
    const std::size_t next = next_level(key, length, "/");
    if (next == std::string_view::npos) break;
    length = next;
  }
  return key.substr(0, length);
}

// UTF-8 without control characters: other bytes become %XX.
[[nodiscard]] inline std::string readable(std::string_view bytes) {
  const bool text = is_valid_utf8(bytes);
  const auto is_control = [](char c) { return (c & 0xe0) == 0 || c == '\x7f'; };
  return percent_encode(bytes, [&](char c) { return !is_control(c) && (text || (c & 0x80) == 0); });
}

}  // namespace aspen::observability
