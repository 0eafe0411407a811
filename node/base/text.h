// Small operations on ASCII text. Pure; no function depends on the locale.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace aspen {

// Nothing unless the whole text is an integer that fits T.
template <class T>
[[nodiscard]] std::optional<T> parse_number(std::string_view text, int base = 10) noexcept {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

[[nodiscard]] inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}
[[nodiscard]] inline std::string upper_case(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

inline void replace_all(std::string& text, std::string_view from, std::string_view to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
}

// A view into `text`.
[[nodiscard]] inline std::string_view trimmed(std::string_view text,
                                              std::string_view strip = " \t\r\n") noexcept {
  text.remove_prefix(std::min(text.find_first_not_of(strip), text.size()));
  return text.substr(0, text.find_last_not_of(strip) + 1);
}

// Views of the parts between separators, empty ones included: there is at least one.
[[nodiscard]] inline std::vector<std::string_view> split_at(std::string_view text,
                                                            std::string_view separators) {
  std::vector<std::string_view> parts;
  for (std::size_t begin = 0; begin <= text.size(); begin += parts.back().size() + 1) {
    parts.push_back(text.substr(begin, text.find_first_of(separators, begin) - begin));
  }
  return parts;
}

// The items of a list, trimmed, without empty ones.
[[nodiscard]] inline std::vector<std::string> split_list(std::string_view text,
                                                         std::string_view separators = ",") {
  std::vector<std::string> items;
  for (const std::string_view part : split_at(text, separators)) {
    if (!trimmed(part).empty()) items.emplace_back(trimmed(part));
  }
  return items;
}

[[nodiscard]] inline std::string join_list(const std::vector<std::string>& items,
                                           std::string_view separator) {
  std::string text;
  for (const auto& item : items) text.append(&item == items.data() ? "" : separator).append(item);
  return text;
}

// Two lower-case digits for each byte of a range.
[[nodiscard]] std::string hex_digits(const auto& bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const auto each : bytes) {
    const auto byte = static_cast<unsigned char>(each);
    text.append({digits[byte >> 4U], digits[byte & 15U]});
  }
  return text;
}

// Each byte for which `is_plain` is false becomes %XX.
[[nodiscard]] std::string percent_encode(std::string_view text, const auto& is_plain) {
  std::string encoded;
  for (const char& c : text) {
    if (is_plain(c)) {
      encoded.push_back(c);
    } else {
      encoded.append("%").append(upper_case(hex_digits(std::string_view(&c, 1))));
    }
  }
  return encoded;
}
// A percent sign without two hex digits stays.
[[nodiscard]] inline std::string percent_decoded(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool escape = text[at] == '%' && at + 2 < text.size();
    const auto byte = parse_number<unsigned char>(escape ? text.substr(at + 1, 2) : "", 16);
    plain.push_back(byte ? static_cast<char>(*byte) : text[at]);
    if (byte) at += 2;
  }
  return plain;
}

// The longest beginning of at most `bytes_max` that does not end within a UTF-8 character.
[[nodiscard]] inline std::string truncated(std::string_view text, std::size_t bytes_max) {
  std::size_t end = std::min(bytes_max, text.size());
  while (end > 0 && end < text.size() && (text[end] & 0xC0) == 0x80) --end;
  return std::string(text.substr(0, end));
}

}  // namespace aspen
