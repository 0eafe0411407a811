#include "node/base/replication.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "node/base/assert.h"
#include "node/base/checksum.h"

namespace aspen {
namespace {

constexpr std::string_view token_start = "demoted-";

// Reads a number and the dash behind it; a malformed one is left as it was.
void take_token_field(std::string_view& text, auto& number, int base) {
  const std::string_view field = text.substr(0, text.find('-'));
  std::from_chars(field.data(), field.data() + field.size(), number, base);
  text.remove_prefix(std::min(text.size(), field.size() + 1));
}

}  // namespace

const char* name_of(ClusterRole role) noexcept {
  constexpr std::array names{"primary", "demoted", "standby", "copying"};
  const auto number = static_cast<std::size_t>(role);
  return number < names.size() ? names[number] : "unknown";
}

bool starts_with(std::span<const Timeline> all, std::span<const Timeline> first) {
  return first.size() <= all.size() && std::ranges::equal(all.first(first.size()), first);
}

std::string to_string(const DemotionToken& token) {
  const std::string text = std::string(token_start) + to_hex(token.cluster.value) + "-" +
                           std::to_string(token.timeline) + "-" + std::to_string(token.revision) +
                           "-" + to_hex(token.nonce) + "-";
  return text + to_hex(checksum64(text)).substr(0, 8);
}

std::optional<DemotionToken> parse_demotion_token(std::string_view text) {
  constexpr std::string_view space = " \t\r\n";
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(space)));
  text = text.substr(0, text.find_last_not_of(space) + 1);
  if (!text.starts_with(token_start)) return std::nullopt;
  std::string_view rest = text.substr(token_start.size());
  DemotionToken token;
  take_token_field(rest, token.cluster.value, 16);
  take_token_field(rest, token.timeline, 10);
  take_token_field(rest, token.revision, 10);
  take_token_field(rest, token.nonce, 16);
  ASPEN_ASSERT(token.revision >= 0);  // a field has no dash
  // This comparison covers the syntax and the checksum.
  if (to_string(token) != text || token.timeline == 0 || token.nonce == 0) return std::nullopt;
  return token;
}

}  // namespace aspen
