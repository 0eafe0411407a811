// Reads etcd's flags from the command line, the environment or the YAML file, with etcd's
// precedence. Values are checked for their type; settings.h gives them meaning.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "node/base/time.h"
#include "node/server/config/config_flags.h"

namespace aspen::etcd {

// In Go's syntax. A negative duration is 0.
[[nodiscard]] std::optional<Duration> duration_of(std::string_view text);

// Booleans are "true" or "false", and numbers decimal.
class Flags {
 public:
  // Precondition of all: `name` is in the flag table.
  [[nodiscard]] config::Setting setting(std::string_view name) const;
  [[nodiscard]] std::string operator[](std::string_view name) const { return setting(name).value; }
  [[nodiscard]] bool on(std::string_view name) const { return (*this)[name] == "true"; }
  // Neither empty nor the default.
  [[nodiscard]] bool is_set(std::string_view name) const;
  [[nodiscard]] std::int64_t number(std::string_view name) const;
  // "SOURCE 'VALUE': why".
  [[nodiscard]] std::string refuse(std::string_view name, const std::string& why) const;

  std::map<std::string, config::Setting, std::less<>> given;
  std::string discovery_error;     // empty unless discovery is configured
  std::vector<std::string> notes;  // for the log: what is ignored
  std::string answer;              // to --help or --version; then nothing is to run
};

// `environment` holds NAME=value. The error says what is wrong and what is accepted.
[[nodiscard]] tl::expected<Flags, std::string> read_flags(
    const std::vector<std::string>& arguments, const std::vector<std::string>& environment);

}  // namespace aspen::etcd
