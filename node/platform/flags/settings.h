// A program's flags and where their values come from: the command line, the environment, further
// sources of the program, and the defaults, in this order. Errors are messages for people.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::platform {

inline constexpr const char* switch_values = "expected true or false";

// The values that one source gives, by flag name.
using GivenValues = std::map<std::string, std::string, std::less<>>;

struct Flag {
  const char* name;
  const char* value;  // what it takes, for the help; null: it is a switch
  const char* help;
  const char* fallback;
};

struct Program {
  const char* name;
  const char* version;
  const char* summary;
  const char* footer;
  const char* variable_prefix;
  std::span<const Flag> flags;
  const char* command = nullptr;  // its one optional subcommand
  const char* command_help = nullptr;
  // Advice on a key that is none of its flags; empty: there is none.
  std::string (*about_foreign_key)(std::string_view key, const GivenValues& given) = nullptr;
};

// A flag's value and who gave it, as texts name them: "--log-level", "ASPEN_LOG_LEVEL" or
// "--config c.toml, line 3: log-level".
struct Setting {
  std::string value;
  std::string source;
};

class Settings {
 public:
  // All flags with their defaults. `program` outlives this object.
  explicit Settings(const Program& program);

  // Precondition: `key` is a flag's.
  [[nodiscard]] const std::string& operator[](std::string_view key) const;
  // "SOURCE 'VALUE': why", of the same.
  [[nodiscard]] std::string refuse(std::string_view key, const std::string& why) const;
  // Unless an earlier source gave one.
  void offer(const std::string& key, Setting setting);

  // Returns the help or the version if one was asked for, else an empty text.
  [[nodiscard]] tl::expected<std::string, std::string> read_command_line(
      const std::vector<std::string>& arguments);
  // `environment` holds NAME=value, as environ does. Returns warnings of what looks mistyped.
  [[nodiscard]] std::vector<std::string> read_environment(
      const std::vector<std::string>& environment);

  [[nodiscard]] bool has_command() const noexcept { return has_command_; }
  [[nodiscard]] bool is_given(std::string_view key) const { return given_.contains(key); }
  [[nodiscard]] bool is_flag(std::string_view key) const { return settings_.contains(key); }
  [[nodiscard]] std::string unknown_key(const std::string& key, const GivenValues& given) const;

 private:
  [[nodiscard]] std::string parse_error(const std::vector<std::string>& arguments) const;

  const Program* program_;
  std::vector<std::string> keys_;
  std::vector<std::string> valued_keys_;
  std::map<std::string, Setting, std::less<>> settings_;
  std::set<std::string, std::less<>> given_;
  bool has_command_ = false;
};

}  // namespace aspen::platform
