#include "node/backup/age/bech32.h"

#include <array>
#include <cstdint>
#include <vector>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::backup::age {
namespace {

constexpr std::string_view digits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
constexpr std::size_t checksum_digits = 6;
constexpr unsigned bits_of_digit = 5;
constexpr unsigned bits_of_byte = 8;

using Values = std::vector<std::uint8_t>;  // of digits, each below 32

std::uint32_t checksum_of(std::string_view word, const Values& values) {
  constexpr std::array<std::uint32_t, 5> generator{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                                   0x2a1462b3};
  std::uint32_t sum = 1;
  const auto take = [&sum, &generator](std::uint32_t value) {
    const std::uint32_t top = sum >> 25U;
    sum = ((sum & 0x1ffffffU) << 5U) ^ value;
    for (std::size_t i = 0; i < generator.size(); ++i) {
      if (((top >> i) & 1U) != 0) sum ^= generator[i];
    }
  };
  for (const char c : word) take(static_cast<std::uint8_t>(c) >> 5U);
  take(0);
  for (const char c : word) take(static_cast<std::uint8_t>(c) & 31U);
  for (const std::uint8_t value : values) take(value);
  return sum;
}

struct Regrouped {
  Values values;
  std::uint32_t rest = 0;  // bits that fill no group
  unsigned rest_bits = 0;
};

// The same bits in groups of another size.
Regrouped regroup(const Values& values, unsigned from, unsigned to) {
  Regrouped out;
  for (const std::uint8_t value : values) {
    ASPEN_ASSERT((value >> from) == 0);
    out.rest = (out.rest << from) | value;
    out.rest_bits += from;
    while (out.rest_bits >= to) {
      out.rest_bits -= to;
      out.values.push_back(static_cast<std::uint8_t>(out.rest >> out.rest_bits));
      out.rest &= (1U << out.rest_bits) - 1;
    }
  }
  return out;
}

}  // namespace

std::string encode_bech32(std::string_view word, std::string_view bytes) {
  ASPEN_ASSERT(!word.empty());
  Regrouped bits = regroup(Values(bytes.begin(), bytes.end()), bits_of_byte, bits_of_digit);
  Values& values = bits.values;
  if (bits.rest_bits > 0) {
    values.push_back(static_cast<std::uint8_t>(bits.rest << (bits_of_digit - bits.rest_bits)));
  }
  Values summed = values;
  summed.resize(values.size() + checksum_digits);
  const std::uint32_t sum = checksum_of(word, summed) ^ 1U;
  std::string text(word);
  text += '1';
  for (const std::uint8_t value : values) text += digits[value];
  for (std::size_t i = checksum_digits; i-- > 0;) text += digits[(sum >> (5 * i)) & 31U];
  return text;
}

std::optional<std::string> decode_bech32(std::string_view word, std::string_view text) {
  const std::string lower = lower_case(text);
  if (text != lower && text != upper_case(text)) return std::nullopt;
  const std::size_t front = word.size() + 1;
  const bool starts = lower.starts_with(word) && lower.size() >= front + checksum_digits &&
                      lower[word.size()] == '1';
  if (!starts) return std::nullopt;
  Values values;
  for (const char c : std::string_view(lower).substr(front)) {
    const std::size_t value = digits.find(c);
    if (value == std::string_view::npos) return std::nullopt;
    values.push_back(static_cast<std::uint8_t>(value));
  }
  if (checksum_of(word, values) != 1) return std::nullopt;
  values.resize(values.size() - checksum_digits);
  const Regrouped bytes = regroup(values, bits_of_digit, bits_of_byte);
  if (bytes.rest_bits >= bits_of_digit || bytes.rest != 0) return std::nullopt;
  return std::string(bytes.values.begin(), bytes.values.end());
}

}  // namespace aspen::backup::age
