// The AWS config and credentials files (~/.aws/config, ~/.aws/credentials). Errors are messages for
// the user; they never quote a file's content, which may be secret. Any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace aspen::backup::s3 {

// Settings by lower-case name. A nested setting has a dotted name, such as s3.addressing_style.
using Section = std::map<std::string, std::string>;
// Sections by title, such as "default" or "profile backup".
using Sections = std::map<std::string, Section>;

[[nodiscard]] tl::expected<Sections, std::string> parse_sections(std::string_view bytes);

struct ProfileName {
  std::string name;
  std::string config_file;  // either file may be missing
  std::string credentials_file;
};

// Merges the profile's sections; the credentials file wins. The settings of the `services` section
// that the profile names get the prefix "services.". Empty if neither file has the profile.
[[nodiscard]] tl::expected<Section, std::string> load_profile(const ProfileName& profile);

// Empty if the section has no such setting.
[[nodiscard]] std::string setting(const Section& section, const std::string& name);

// Reads a token file and strips the whitespace around the token.
[[nodiscard]] tl::expected<std::string, std::string> read_token(const std::string& path);

}  // namespace aspen::backup::s3
