// Base64 (RFC 4648), by OpenSSL.
//
// Thread: any.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace aspen::api::json {

// With padding.
void append_base64(std::string_view bytes, std::string& output);
// Of both alphabets, with or without padding. Line breaks are ignored. Empty if malformed.
[[nodiscard]] std::optional<std::string> decode_base64(std::string text);

}  // namespace aspen::api::json
