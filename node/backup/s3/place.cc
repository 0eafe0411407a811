#include "node/backup/s3/place.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::backup::s3 {
namespace {

constexpr std::string_view scheme = "s3://";
constexpr std::size_t key_bytes_max = 1024;  // S3's

bool is_lower_or_digit(char c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

// S3's rules for names of buckets.
bool valid_bucket(std::string_view name) noexcept {
  if (name.size() < 3 || name.size() > 63) return false;
  if (!is_lower_or_digit(name.front()) || !is_lower_or_digit(name.back())) return false;
  return std::ranges::all_of(name,
                             [](char c) { return is_lower_or_digit(c) || c == '-' || c == '.'; });
}

}  // namespace

bool is_place(std::string_view path) noexcept {
  return path.starts_with(scheme);
}

tl::expected<Place, std::string> parse_place(std::string_view url) {
  ASPEN_ASSERT(is_place(url));
  const std::string_view rest = url.substr(scheme.size());
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  Place place{std::string(rest.substr(0, slash)),
              std::string(rest.substr(std::min(slash + 1, rest.size())))};
  const std::string wanted = ": expected s3://BUCKET/NAME, ";
  if (!valid_bucket(place.bucket)) {
    return tl::unexpected(std::string(url) + wanted +
                          "with a bucket of 3 to 63 lower-case letters, digits, '-' and '.'");
  }
  if (place.key.size() > key_bytes_max || place.key.starts_with('/')) {
    return tl::unexpected(std::string(url) + wanted +
                          "with a name of at most 1024 bytes that does not begin with a slash");
  }
  return place;
}

std::string percent_encoded(std::string_view text, Slashes slashes) {
  return percent_encode(text, [slashes](char c) {
    return is_lower_or_digit(c) || (c >= 'A' && c <= 'Z') || c == '-' || c == '.' || c == '_' ||
           c == '~' || (c == '/' && slashes == Slashes::kept);
  });
}

}  // namespace aspen::backup::s3
