// Base64 (RFC 4648). It is written out here because its users disagree on what is well-formed, and
// OpenSSL's decoder fits none of them: it counts padding as data and accepts '=' anywhere.
//
// Pure; any thread. Time and memory are linear in the input. Decoding makes no copy of the text,
// so a caller that decodes a private key has only the result to wipe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace aspen {

enum class Base64Syntax : std::uint8_t {
  // Only what encode_base64() writes, so that one content has one text. Kubernetes Secrets.
  canonical,
  // Padded, with spaces, tabs and line breaks anywhere. PEM and kubeconfig files.
  wrapped,
  // Also the URL alphabet; padding is optional and line breaks are skipped. Protobuf's JSON.
  lenient,
};

// Both write the standard alphabet, with padding and without line breaks.
void append_base64(std::string_view bytes, std::string& output);
[[nodiscard]] std::string encode_base64(std::string_view bytes);

// Returns nothing if `text` is malformed.
[[nodiscard]] std::optional<std::string> decode_base64(
    std::string_view text, Base64Syntax syntax = Base64Syntax::canonical);

}  // namespace aspen
