#include "node/base/written_text.h"

#include <cstdint>
#include <optional>

#include "node/base/assert.h"

namespace aspen {

namespace {

enum class Encoding : std::uint8_t { bytes, utf16_little, utf16_big, utf32 };

struct Detected {
  Encoding encoding = Encoding::bytes;
  std::size_t mark_bytes = 0;
};

Detected detect(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xef\xbb\xbf"sv)) return {Encoding::bytes, 3};
  if (bytes.starts_with("\xff\xfe\0\0"sv)) return {Encoding::utf32, 4};
  if (bytes.starts_with("\xff\xfe"sv)) return {Encoding::utf16_little, 2};
  if (bytes.starts_with("\xfe\xff"sv)) return {Encoding::utf16_big, 2};
  // Without a mark: what people write here begins with two characters of ASCII.
  if (bytes.size() < 4 || bytes.size() % 2 != 0) return {};
  const auto zero = [&bytes](std::size_t i) { return bytes[i] == '\0'; };
  if (!zero(0) && zero(1) && !zero(2) && zero(3)) return {Encoding::utf16_little, 0};
  if (zero(0) && !zero(1) && zero(2) && !zero(3)) return {Encoding::utf16_big, 0};
  return {};
}

void append_utf8(std::uint32_t character, std::string& out) {
  ASPEN_ASSERT(character <= 0x10ffff);
  const auto append = [&out](std::uint32_t byte) { out += static_cast<char>(byte); };
  const auto follow = [&append, character](unsigned shift) {
    append(0x80U | ((character >> shift) & 0x3fU));
  };
  if (character < 0x80) return append(character);
  if (character < 0x800) {
    append(0xc0U | (character >> 6U));
    return follow(0);
  }
  if (character < 0x10000) {
    append(0xe0U | (character >> 12U));
    follow(6);
    return follow(0);
  }
  append(0xf0U | (character >> 18U));
  follow(12);
  follow(6);
  follow(0);
}

// Nothing if it is cut off, or a surrogate stands alone.
std::optional<std::string> decode_utf16(std::string_view bytes, Encoding encoding) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  const std::size_t high = encoding == Encoding::utf16_big ? 0 : 1;
  const auto unit = [&bytes, high](std::size_t i) -> std::uint32_t {
    const auto byte = [&bytes](std::size_t at) { return static_cast<unsigned char>(bytes[at]); };
    return (std::uint32_t{byte(i + high)} << 8U) | byte(i + 1 - high);
  };
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    std::uint32_t character = unit(i);
    if (character >= 0xd800 && character < 0xe000) {
      const std::uint32_t second = i + 2 < bytes.size() ? unit(i + 2) : 0;
      if (character >= 0xdc00 || second < 0xdc00 || second >= 0xe000) return std::nullopt;
      character = 0x10000 + ((character - 0xd800) << 10U) + (second - 0xdc00);
      i += 2;
    }
    append_utf8(character, text);
  }
  return text;
}

std::string with_unix_lines(std::string_view text) {
  std::string lines;
  lines.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r') {
      lines += text[i];
    } else if (i + 1 == text.size() || text[i + 1] != '\n') {
      lines += '\n';
    }
  }
  ASPEN_ASSERT(lines.size() <= text.size());
  return lines;
}

}  // namespace

Result<std::string> decode_written_text(std::string_view bytes) {
  const Detected found = detect(bytes);
  if (found.encoding == Encoding::utf32) {
    return fail(Code::invalid_argument, "the file is encoded as UTF-32: save it as UTF-8");
  }
  bytes.remove_prefix(found.mark_bytes);
  std::string text(bytes);
  if (found.encoding != Encoding::bytes) {
    auto decoded = decode_utf16(bytes, found.encoding);
    if (!decoded) {
      return fail(Code::invalid_argument, "invalid or truncated UTF-16: save the file as UTF-8");
    }
    text = std::move(*decoded);
  }
  // The end of a file, as DOS marked it.
  if (text.ends_with('\x1a')) text.pop_back();
  if (text.find('\0') != std::string::npos) {
    return fail(Code::invalid_argument,
                "the file is binary or has an unsupported encoding: save it as UTF-8");
  }
  return with_unix_lines(text);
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
