// Text as editors save it: UTF-8, with or without a byte order mark, and with LF or CRLF.
// Everything that users write by hand is decoded here. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/base/error.h"

namespace aspen {

// Without the mark, lines ending in \n. Bytes that are no UTF-8 stay as they are: a comment in an
// old code page does no harm, and the reader of a value checks it.
// Possible errors: invalid_argument (zero bytes, as UTF-16 has them, or other line ends).
[[nodiscard]] Result<std::string> decode_written_text(std::string_view bytes);

// Size of the character of UTF-8 that begins there, 0 if none does: no overlong forms, surrogates
// or more than Unicode has. Precondition: not empty.
[[nodiscard]] std::size_t utf8_bytes(std::string_view text) noexcept;

// Lines of UTF-8 without control characters other than tabs: not the random bytes of a key.
[[nodiscard]] bool is_readable(std::string_view text) noexcept;

// Without blanks and empty lines at its end.
[[nodiscard]] std::string_view without_trailing_blanks(std::string_view text) noexcept;

}  // namespace aspen
