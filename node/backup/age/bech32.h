// Bech32 (BIP 173): bytes as text with a word in front and a checksum, as age spells its keys.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace aspen::backup::age {

// `word`, a 1, the bytes and their checksum, in lower case.
[[nodiscard]] std::string encode_bech32(std::string_view word, std::string_view bytes);
// The bytes behind `word`, which is in lower case; the text may be all upper case. Empty if it is
// another word's, or mistyped.
[[nodiscard]] std::optional<std::string> decode_bech32(std::string_view word,
                                                       std::string_view text);

}  // namespace aspen::backup::age
