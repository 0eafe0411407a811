#include "node/base/base64.h"

#include <algorithm>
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
  const auto write_group = [&out](const char* three) {
    const auto byte = [three](int i) { return std::uint32_t{static_cast<std::uint8_t>(three[i])}; };
    const std::uint32_t group = byte(0) << 16U | byte(1) << 8U | byte(2);
    out[0] = base64_alphabet[group >> 18U];
    out[1] = base64_alphabet[group >> 12U & 63U];
    out[2] = base64_alphabet[group >> 6U & 63U];
    out[3] = base64_alphabet[group & 63U];
    out += 4;
  };
  for (; bytes.size() >= 3; bytes.remove_prefix(3)) write_group(bytes.data());
  if (!bytes.empty()) {
    std::array<char, 3> last{};
    const std::size_t padding = last.size() - bytes.copy(last.data(), last.size());
    write_group(last.data());
    std::fill(out - padding, out, '=');
  }
  ASPEN_ASSERT((output.size() - before) % 4 == 0);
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
