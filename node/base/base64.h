// Base64 (RFC 4648). Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace aspen {

enum class Base64Syntax : std::uint8_t {
  canonical,  // only what encode_base64() writes, so that one content has one text
  lenient,    // also the URL alphabet; padding is optional, and line breaks are skipped
};

// The standard alphabet, with padding and without line breaks.
[[nodiscard]] std::string encode_base64(std::string_view bytes);

// Returns nothing if `text` is malformed.
[[nodiscard]] std::optional<std::string> decode_base64(
    std::string_view text, Base64Syntax syntax = Base64Syntax::canonical);

}  // namespace aspen
