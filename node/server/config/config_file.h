// The configuration file's text taken apart: TOML, one value for each key, no sections. Whether the
// keys exist and what the values mean, node/server/config says.
//
// A value without quotes (log-level = info) is taken with a warning if it has only one meaning.
// Everything else that is not TOML is refused.
//
// Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::config {

struct FileSetting {
  std::string key;
  std::string value;
  std::size_t line = 0;  // from 1
};

struct ConfigText {
  std::vector<FileSetting> settings;  // each key once
  std::vector<std::string> warnings;  // they begin with "line 3: "
};

// The error begins with "line 3, column 8: " and says what is expected.
[[nodiscard]] tl::expected<ConfigText, std::string> parse_config_text(std::string_view text);

}  // namespace aspen::config
