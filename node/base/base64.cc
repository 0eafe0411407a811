#include "node/base/base64.h"

#include <absl/strings/escaping.h>

namespace aspen {

std::string encode_base64(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> decode_base64(std::string_view text, Base64Syntax syntax) {
  // Abseil would skip blanks and take dots for padding, so that plain text could pass.
  if (text.find_first_of(" \t\v\f.") != std::string_view::npos) return std::nullopt;
  const absl::string_view input(text.data(), text.size());
  std::string bytes;
  if (!absl::Base64Unescape(input, &bytes) && !absl::WebSafeBase64Unescape(input, &bytes))
    return std::nullopt;
  if (syntax == Base64Syntax::canonical && encode_base64(bytes) != text) return std::nullopt;
  return bytes;
}

}  // namespace aspen
