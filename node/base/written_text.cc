#include "node/base/written_text.h"

#include "node/base/assert.h"

namespace aspen {

Result<std::string> decode_written_text(std::string_view bytes) {
  if (bytes.find('\0') != std::string_view::npos) {
    return fail(Code::invalid_argument, "the file is binary, UTF-16 or UTF-32: save it as UTF-8");
  }
  for (std::size_t i = 1; i < bytes.size(); ++i) {
    if (bytes[i - 1] != '\r' || bytes[i] == '\n') continue;
    return fail(Code::invalid_argument, "a line ends in CR alone: save the file with LF or CRLF");
  }
  if (bytes.contains('\x1a'))
    return fail(Code::invalid_argument, "the file has a Ctrl-Z character: delete it");
  constexpr std::string_view mark = "\xef\xbb\xbf";
  std::string text(bytes.substr(bytes.starts_with(mark) ? mark.size() : 0));
  if (text.starts_with(mark))
    return fail(Code::invalid_argument, "the file has two byte order marks: delete them");
  std::erase(text, '\r');
  return text;
}

std::size_t utf8_bytes(std::string_view text) noexcept {
  ASPEN_ASSERT(!text.empty());
  const auto byte = [&text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  const std::size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || text.size() < size) return 0;
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xc0U) != 0x80U) return 0;
  }
  ASPEN_ASSERT(size >= 2);
  const unsigned second = byte(1);
  const bool wrong = (first == 0xe0 && second < 0xa0) || (first == 0xed && second >= 0xa0) ||
                     (first == 0xf0 && second < 0x90) || (first == 0xf4 && second >= 0x90);
  return wrong ? 0 : size;
}

bool is_readable(std::string_view text) noexcept {
  while (!text.empty()) {
    const std::size_t bytes = utf8_bytes(text);
    const auto first = static_cast<unsigned char>(text[0]);
    const bool control = (first < 0x20 && first != '\n' && first != '\t') || first == 0x7f;
    if (bytes == 0 || control) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

std::string_view without_trailing_blanks(std::string_view text) noexcept {
  const std::size_t last = text.find_last_not_of(" \t\r\n\v\f");
  return text.substr(0, last == std::string_view::npos ? 0 : last + 1);
}

}  // namespace aspen
