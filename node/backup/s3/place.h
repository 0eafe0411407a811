// Names of buckets and objects: URLs such as s3://BUCKET/PATH/NAME. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace aspen::backup::s3 {

struct Place {
  std::string bucket;
  std::string key;  // may be empty, and end in a slash
};

[[nodiscard]] bool is_place(std::string_view path) noexcept;  // it begins with s3://
// Fails with a text for people.
[[nodiscard]] tl::expected<Place, std::string> parse_place(std::string_view url);

enum class Slashes { kept, encoded };
[[nodiscard]] std::string percent_encoded(std::string_view text, Slashes slashes);

}  // namespace aspen::backup::s3
