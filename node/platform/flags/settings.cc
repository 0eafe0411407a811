#include "node/platform/flags/settings.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "node/base/assert.h"
#include "node/base/flag_words.h"
#include "node/base/nearest.h"
#include "node/base/text.h"

namespace aspen::platform {
namespace {

// Collects --key=value and --key value, for known and unknown keys.
GivenValues values_in(const std::vector<std::string>& arguments) {
  GivenValues given;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (!argument.starts_with("--")) continue;
    const std::size_t equals = argument.find('=');
    if (equals != std::string::npos) {
      given[argument.substr(2, equals - 2)] = argument.substr(equals + 1);
    } else if (i + 1 < arguments.size() && !arguments[i + 1].starts_with("--")) {
      given[argument.substr(2)] = arguments[i + 1];
    }
  }
  return given;
}

}  // namespace

Settings::Settings(const Program& program) : program_(&program) {
  for (const Flag& flag : program.flags) {
    settings_[flag.name] = {flag.fallback, "--" + std::string(flag.name)};
    keys_.emplace_back(flag.name);
    if (flag.value != nullptr) valued_keys_.emplace_back(flag.name);
  }
}

const std::string& Settings::operator[](std::string_view key) const {
  const auto found = settings_.find(key);
  ASPEN_ASSERT(found != settings_.end());
  return found->second.value;
}

std::string Settings::refuse(std::string_view key, const std::string& why) const {
  const auto found = settings_.find(key);
  ASPEN_ASSERT(found != settings_.end());
  return found->second.source + " '" + found->second.value + "': " + why;
}

void Settings::offer(const std::string& key, Setting setting) {
  ASPEN_ASSERT(settings_.contains(key));
  if (given_.insert(key).second) settings_[key] = std::move(setting);
}

std::string Settings::unknown_key(const std::string& key, const GivenValues& given) const {
  std::string text = "unknown key '" + key + "'";
  const auto about = program_->about_foreign_key;
  const std::string foreign = about == nullptr ? "" : about(key, given);
  const std::string near = foreign.empty() ? nearest(key, keys_) : std::string();
  if (!foreign.empty()) text += ": " + foreign;
  if (!near.empty()) text += "; did you mean '" + near + "'?";
  return text + " (see --help)";
}

// What CLI11 refused, in our words; it has no other reason than these.
std::string Settings::parse_error(const std::vector<std::string>& arguments) const {
  const char* const command = program_->command;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    const std::string flag = word.substr(0, word.find('='));
    if (!word.starts_with("--")) {
      if (word.starts_with('-') && is_flag(flag.substr(1))) {
        return ("'" + flag + "': flags begin with two dashes: expected -").append(flag);
      }
      if (command == nullptr || word.starts_with('-'))
        return "'" + word + "' is not a flag: expected --KEY VALUE (see --help)";
      if (word != command) return "unknown command '" + word + "'; did you mean '" + command + "'?";
      continue;
    }
    const std::string key = flag.substr(2);
    if (key == "help" || key == "version") continue;
    if (!is_flag(key)) return "command line: " + unknown_key(key, values_in(arguments));
    const bool valued = std::ranges::count(valued_keys_, key) > 0;
    if (!valued && word == flag + "=") return word + ": " + switch_values;
    if (valued && word == flag && ++i == arguments.size()) return flag + ": a value is required";
  }
  return "cannot parse the command line (see --help)";
}

tl::expected<std::string, std::string> Settings::read_command_line(
    const std::vector<std::string>& arguments) {
  CLI::App app(program_->summary, program_->name);
  std::map<std::string, std::string> values;
  for (const Flag& flag : program_->flags) {
    const std::string name = std::string("--") + flag.name;
    const std::string fallback =
        *flag.fallback == '\0' ? "" : " [" + std::string(flag.fallback) + "]";
    CLI::Option* const option = flag.value == nullptr
                                    ? app.add_flag(name, values[flag.name], std::string(flag.help))
                                    : app.add_option(name, values[flag.name], flag.help)
                                          ->option_text(flag.value + fallback);
    option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  }
  const std::string version = std::string(program_->name) + " " + program_->version;
  app.set_version_flag("--version", version);
  app.footer(program_->footer);
  app.fallthrough();
  if (program_->command != nullptr) app.add_subcommand(program_->command, program_->command_help);
  if (auto wrong = flag_without_value(arguments, valued_keys_)) return tl::unexpected(*wrong);
  std::vector<std::string> words = split_empty_values(arguments);
  std::ranges::reverse(words);  // CLI11 takes a vector from its back
  try {
    app.parse(words);
  } catch (const CLI::CallForHelp&) {
    return app.help();
  } catch (const CLI::CallForVersion&) {
    return version + "\n";
  } catch (const CLI::ParseError&) {
    return tl::unexpected(parse_error(arguments));
  }
  has_command_ = !app.get_subcommands().empty();
  for (const auto& [key, value] : values) {
    if (app.get_option("--" + key)->count() > 0) offer(key, {value, "--" + key});
  }
  return std::string();
}

std::vector<std::string> Settings::read_environment(const std::vector<std::string>& environment) {
  // Other variables may be meant for somebody else: a Kubernetes service named aspen gives every
  // pod an ASPEN_SERVICE_HOST.
  constexpr std::size_t typo_distance_max = 2;
  std::vector<std::string> names;
  for (const std::string& key : keys_) {
    std::ranges::replace(names.emplace_back(program_->variable_prefix + upper_case(key)), '-', '_');
  }
  std::vector<std::string> warnings;
  for (const std::string& variable : environment) {
    const std::string name = variable.substr(0, variable.find('='));
    if (!name.starts_with(program_->variable_prefix)) continue;
    const auto near = std::ranges::min_element(
        names, {}, [&name](const std::string& each) { return edit_distance(name, each); });
    if (*near != name && edit_distance(name, *near) <= typo_distance_max) {
      warnings.push_back("unknown environment variable " + name + "; did you mean " + *near + "?");
    }
    // An empty variable is an absent one.
    if (*near != name || variable.size() <= name.size() + 1) continue;
    offer(keys_[static_cast<std::size_t>(near - names.begin())],
          {variable.substr(name.size() + 1), name});
  }
  return warnings;
}

}  // namespace aspen::platform
