// The flags of aspen-node and where their values come from: command line, environment, file,
// defaults, in this order. What the values mean, node/server/config checks.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::config {

inline constexpr const char* reflection_key = "grpc-reflection";
inline constexpr const char* switch_values = "expected true or false";

// A flag's value and who gave it, as texts name them: "--log-level", "ASPEN_LOG_LEVEL" or
// "--config c.toml, line 3: log-level".
struct Setting {
  std::string value;
  std::string source;
};

class Settings {
 public:
  // All flags with their defaults.
  Settings();

  // Precondition: `key` is a flag's.
  [[nodiscard]] const std::string& operator[](std::string_view key) const;
  // "SOURCE 'VALUE': why", of the same.
  [[nodiscard]] std::string refuse(std::string_view key, const std::string& why) const;
  // Unless somebody who comes first gave one.
  void offer(const std::string& key, Setting setting);

 private:
  std::map<std::string, Setting, std::less<>> settings_;
  std::set<std::string, std::less<>> given_;
};

// Help or version was asked for.
struct Told {
  std::string text;
};

// What the command line says goes into `settings`. Gives what is to be printed instead, if
// anything; the error is what is wrong with the flags.
[[nodiscard]] tl::expected<std::optional<Told>, std::string> read_command_line(
    const std::vector<std::string>& arguments, Settings& settings);
// `environment` holds NAME=value, as environ does. Gives warnings of what looks mistyped.
[[nodiscard]] std::vector<std::string> read_environment(const std::vector<std::string>& environment,
                                                        Settings& settings);
// Gives warnings; the error is what is wrong with the file.
[[nodiscard]] tl::expected<std::vector<std::string>, std::string> read_config_file(
    const std::string& path, Settings& settings);

}  // namespace aspen::config
