#include "node/base/flag_words.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>

#include "node/base/assert.h"
#include "node/base/quantity.h"

namespace aspen {

namespace {

std::string convert_duration(std::string& value, Duration unit) {
  const Result<Duration> duration = parse_duration_or_number(value, unit);
  if (!duration) return "'" + value + "': " + duration.error().what;
  const double count = static_cast<double>(duration->count()) / static_cast<double>(unit.count());
  std::array<char, 64> text{};
  const auto [end, error] =
      std::to_chars(text.data(), text.data() + text.size(), count, std::chars_format::fixed);
  ASPEN_ASSERT(error == std::errc());
  value.assign(text.data(), end);
  return {};
}

}  // namespace

Words split_empty_values(const Words& words) {
  Words split;
  for (const std::string& word : words) {
    const bool empty = word.starts_with("--") && word.ends_with('=');
    split.push_back(empty ? word.substr(0, word.size() - 1) : word);
    if (empty) split.emplace_back();
  }
  ASPEN_ASSERT(split.size() >= words.size());
  return split;
}

std::optional<std::string> flag_without_value(const Words& words, const Words& keys) {
  const auto is_flag = [&keys](const std::string& word) {
    const std::string key = word.starts_with("--") ? word.substr(2, word.find('=') - 2) : "";
    return std::ranges::find(keys, key) != keys.end();
  };
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string& flag = words[i];
    if (!is_flag(flag) || flag.find('=') != std::string::npos) continue;
    const std::string& value = words[++i];
    if (!is_flag(value)) continue;
    std::string error = flag + ": expected a value, not the flag ";
    error.append(value).append(" (to pass it as the value, write ");
    return error.append(flag).append("=").append(value).append(")");
  }
  return std::nullopt;
}

std::string convert_to_seconds(std::string& value) {
  return convert_duration(value, std::chrono::seconds(1));
}

std::string convert_to_milliseconds(std::string& value) {
  return convert_duration(value, std::chrono::milliseconds(1));
}

std::string convert_to_bytes(std::string& value) {
  const Result<std::uint64_t> bytes = parse_size(value);
  if (!bytes) return "'" + value + "': " + bytes.error().what;
  value = std::to_string(*bytes);
  return {};
}

}  // namespace aspen
