// Whether bytes may stand in a string of protobuf or JSON.
#pragma once

#include <cstddef>
#include <string_view>

#include "node/base/written_text.h"

namespace aspen {

[[nodiscard]] inline bool is_valid_utf8(std::string_view text) noexcept {
  while (!text.empty()) {
    const std::size_t bytes = utf8_bytes(text);
    if (bytes == 0) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

}  // namespace aspen
