#include "node/base/base64.h"

#include <array>
#include <cstddef>

#include "node/base/assert.h"

namespace aspen {
namespace {

constexpr std::string_view base64_alphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// Maps a character to the value of its digit, or to one of these.
using Base64Table = std::array<std::uint8_t, 256>;
constexpr std::uint8_t base64_skipped = 64;
constexpr std::uint8_t base64_invalid = 65;

constexpr Base64Table base64_table(std::string_view skipped, bool url_alphabet) {
  Base64Table table{};
  table.fill(base64_invalid);
  for (std::uint8_t i = 0; i < 64; ++i) table[static_cast<std::uint8_t>(base64_alphabet[i])] = i;
  for (const char c : skipped) table[static_cast<std::uint8_t>(c)] = base64_skipped;
  if (url_alphabet) {
    table['-'] = table['+'];
    table['_'] = table['/'];
  }
  return table;
}

// In the order of Base64Syntax.
constexpr std::array base64_tables{base64_table("", false), base64_table(" \t\r\n", false),
                                   base64_table("\r\n", true)};

}  // namespace

void append_base64(std::string_view bytes, std::string& output) {
  const std::size_t before = output.size();
  output.resize(before + (bytes.size() + 2) / 3 * 4);
  char* out = output.data() + before;
  const auto byte = [bytes](std::size_t at) -> std::uint32_t {
    return at < bytes.size() ? static_cast<std::uint8_t>(bytes[at]) : 0U;
  };
  for (std::size_t at = 0; at < bytes.size(); at += 3, out += 4) {
    const std::uint32_t group = byte(at) << 16U | byte(at + 1) << 8U | byte(at + 2);
    out[0] = base64_alphabet[group >> 18U];
    out[1] = base64_alphabet[group >> 12U & 63U];
    out[2] = at + 1 < bytes.size() ? base64_alphabet[group >> 6U & 63U] : '=';
    out[3] = at + 2 < bytes.size() ? base64_alphabet[group & 63U] : '=';
  }
  ASPEN_ASSERT(out == output.data() + output.size());
}

std::string encode_base64(std::string_view bytes) {
  std::string text;
  append_base64(bytes, text);
  return text;
}

std::optional<std::string> decode_base64(std::string_view text, Base64Syntax syntax) {
  ASPEN_ASSERT(static_cast<std::size_t>(syntax) < base64_tables.size());
  const Base64Table& table = base64_tables[static_cast<std::size_t>(syntax)];
  std::string bytes(text.size() / 4 * 3 + 2, '\0');
  char* out = bytes.data();
  std::uint32_t group = 0;
  unsigned digits = 0;  // in `group`
  std::size_t padding = 0;
  for (const char c : text) {
    const std::uint8_t value = table[static_cast<std::uint8_t>(c)];
    if (value >= base64_skipped || padding > 0) {
      if (value != base64_skipped && c != '=') return std::nullopt;
      if (c == '=') ++padding;
      continue;
    }
    group = group << 6U | value;
    if (++digits < 4) continue;
    for (const unsigned shift : {16U, 8U, 0U}) *out++ = static_cast<char>(group >> shift);
    group = digits = 0;
  }
  if (digits == 1 || padding > 2) return std::nullopt;
  if (syntax != Base64Syntax::lenient && (digits + padding) % 4 != 0) return std::nullopt;
  const unsigned spare_bits = digits * 6 % 8;
  if (syntax == Base64Syntax::canonical && group % (1U << spare_bits) != 0) return std::nullopt;
  for (; digits > 1; --digits) *out++ = static_cast<char>(group >> (spare_bits + 8 * (digits - 2)));
  ASPEN_ASSERT(out <= bytes.data() + bytes.size());
  bytes.resize(static_cast<std::size_t>(out - bytes.data()));
  return bytes;
}

}  // namespace aspen
