#include "node/server/etcd/flags.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/nearest.h"
#include "node/base/quantity.h"
#include "node/platform/posix/written_file.h"
#include "node/server/etcd/flag_table.h"
#include "node/version.h"
#include "node/wire/etcd_names.h"

namespace aspen::etcd {

namespace {

using Problem = std::optional<std::string>;

constexpr std::size_t yaml_bytes_max = std::size_t{1024} * 1024;

// As Go's flag package reads one: decimal, or with the prefix 0x.
std::optional<std::int64_t> integer_of(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  const bool hex = text.starts_with("0x");
  if (hex) text.remove_prefix(2);
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value, hex ? 16 : 10);
  if (error != std::errc() || end != text.end()) return std::nullopt;
  return value;
}

Problem normalise(FlagType type, std::string& value) {
  const auto among = [&value](std::initializer_list<std::string_view> words) {
    return std::ranges::find(words, value) != words.end();
  };
  if (type == FlagType::boolean) {
    const bool yes = among({"1", "t", "T", "true", "TRUE", "True"});
    if (!yes && !among({"0", "f", "F", "false", "FALSE", "False"})) return "expected true or false";
    value = yes ? "true" : "false";
  } else if (type == FlagType::number) {
    const std::optional<std::int64_t> number = integer_of(value);
    if (!number) return "expected a whole number";
    value = std::to_string(*number);
  } else if (type == FlagType::duration && value != "0" && !parse_duration(value)) {
    return "expected a duration, such as 5s or 10m";
  }
  return std::nullopt;
}

Problem give(Flags& flags, const Flag& flag, config::Setting setting) {
  if (const Problem wrong = normalise(flag.type, setting.value)) {
    return setting.source + " '" + setting.value + "': " + *wrong;
  }
  flags.given[std::string(flag.name)] = std::move(setting);
  return std::nullopt;
}

std::string suggestion_for(const std::string& name) {
  std::vector<std::string> names;
  for (const Flag& flag : all_flags()) names.emplace_back(flag.name);
  const std::string near = nearest(name, names);
  return near.empty() ? "" : "; did you mean " + near + "?";
}

std::string answer_to(std::string_view name) {
  if (name == "help" || name == "h") return help_text();
  if (name == "help-markdown") return help_markdown();
  if (name != "version") return {};
  return std::string("etcd Version: ") + wire::etcd_api_version + "\nAspen Version: " + version +
         "\n";
}

Problem read_arguments(const std::vector<std::string>& arguments, Flags& flags) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "--" && i + 1 == arguments.size()) break;
    if (word.size() < 2 || word.front() != '-') {
      return "'" + word + "' is not a valid flag; a boolean flag is written --NAME=false";
    }
    const std::size_t begin = word[1] == '-' ? 2 : 1;
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(begin, equals - std::min(equals, begin));
    flags.answer = answer_to(name);
    if (!flags.answer.empty()) break;
    const Flag* flag = find_flag(name);
    if (flag == nullptr) return "flag provided but not defined: -" + name + suggestion_for(name);
    std::string value = "true";
    if (equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else if (flag->type != FlagType::boolean) {
      if (++i == arguments.size()) return "flag needs an argument: -" + name;
      value = arguments[i];
    }
    if (Problem wrong = give(flags, *flag, {value, "--" + name})) return wrong;
  }
  return std::nullopt;
}

constexpr std::string_view variable_prefix = "ETCD_";

std::string flag_name_of(const std::string& variable) {
  std::string name = variable.substr(variable_prefix.size());
  for (char& c : name) {
    if (c == '_') c = '-';
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return name;
}

Problem read_variables(const std::vector<std::string>& environment, Flags& flags) {
  const auto by_flag = flags.given;
  for (const std::string& entry : environment) {
    const std::size_t equals = entry.find('=');
    if (!entry.starts_with(variable_prefix) || equals >= entry.size() - 1) continue;
    const std::string variable = entry.substr(0, equals);
    const Flag* flag = find_flag(flag_name_of(variable));
    if (flag == nullptr) {
      flags.notes.push_back("unrecognized environment variable " + variable);
    } else if (by_flag.contains(flag->name)) {
      return "conflicting environment variable " + variable + " is shadowed by the flag --" +
             std::string(flag->name) + ": unset one of them";
    } else if (Problem wrong = give(flags, *flag, {entry.substr(equals + 1), variable})) {
      return wrong;
    }
  }
  return std::nullopt;
}

// The flag that a key of client-transport-security or peer-transport-security stands for.
std::string security_flag(bool peer, const std::string& key) {
  if (key == "allowed-cn" || key == "allowed-hostname") {
    return (peer ? "peer-cert-" : "client-cert-") + key;
  }
  if (key == "crl-file") return peer ? "peer-crl-file" : "client-crl-file";
  return peer ? "peer-" + key : key;
}

Problem give_yaml(Flags& flags, const Flag& flag, const YAML::Node& node,
                  const std::string& source) {
  std::string value;
  if (node.IsScalar()) value = node.Scalar();
  if (node.IsMap()) return source + ": expected a value or a list";
  if (node.IsSequence()) {
    for (const YAML::Node& item : node) value += (value.empty() ? "" : ",") + item.Scalar();
  }
  if (value.empty()) return std::nullopt;
  bool truth = false;
  if (flag.type == FlagType::boolean && YAML::convert<bool>::decode(node, truth)) {
    value = truth ? "true" : "false";
  }
  // etcd's file has durations in nanoseconds.
  const std::optional<std::int64_t> nanoseconds = integer_of(value);
  if (flag.type == FlagType::duration && nanoseconds) {
    value = std::to_string(*nanoseconds / 1'000'000) + "ms";
  }
  return give(flags, flag, {value, source});
}

Problem read_yaml_entry(const std::string& key, const YAML::Node& value, Flags& flags) {
  const bool peer = key == "peer-transport-security";
  if (peer || key == "client-transport-security") {
    if (!value.IsMap() && !value.IsNull()) return key + ": expected a mapping";
    for (const auto& entry : value) {
      const std::string source = key + "." + entry.first.Scalar();
      const Flag* flag = find_flag(security_flag(peer, entry.first.Scalar()));
      if (flag == nullptr &&
          (entry.second.IsNull() || (entry.second.IsSequence() && entry.second.size() == 0)))
        continue;
      if (flag == nullptr) return source + ": unknown security setting (see --help)";
      if (Problem wrong = give_yaml(flags, *flag, entry.second, source)) return wrong;
    }
    return std::nullopt;
  }
  const Flag* flag = find_flag(key);
  if (flag != nullptr) return give_yaml(flags, *flag, value, key);
  flags.notes.push_back("unknown key '" + key + "' in the configuration file" +
                        suggestion_for(key));
  return std::nullopt;
}

Problem read_yaml(const std::string& path, Flags& flags) {
  const Result<std::string> text = platform::posix::read_written_text(path, yaml_bytes_max);
  if (!text) return text.error().what;
  try {
    const YAML::Node root = YAML::Load(*text);
    if (!root.IsMap() && !root.IsNull()) return "expected a YAML mapping of flag names to values";
    for (const auto& entry : root) {
      if (Problem wrong = read_yaml_entry(entry.first.Scalar(), entry.second, flags)) return wrong;
    }
  } catch (const YAML::Exception& error) {
    return error.what();
  }
  return std::nullopt;
}

std::string config_file_of(const Flags& flags, const std::vector<std::string>& environment) {
  constexpr std::string_view prefix = "ETCD_CONFIG_FILE=";
  if (!flags["config-file"].empty()) return flags["config-file"];
  for (const std::string& entry : environment) {
    if (entry.starts_with(prefix)) return entry.substr(prefix.size());
  }
  return {};
}

Problem apply_treatments(Flags& flags) {
  for (const auto& [name, setting] : flags.given) {
    const Flag& flag = *find_flag(name);
    const std::string note(flag.note);
    if (flag.treatment == Treatment::ignored) {
      flags.notes.push_back("ignoring " + setting.source + ": " + note);
    }
    const bool differs = !setting.value.empty() && setting.value != flag.fallback;
    if (flag.treatment == Treatment::refused && differs) return flags.refuse(name, note);
  }
  return std::nullopt;
}

}  // namespace

config::Setting Flags::setting(std::string_view name) const {
  const auto found = given.find(name);
  if (found != given.end()) return found->second;
  const Flag* flag = find_flag(name);
  ASPEN_ASSERT(flag != nullptr);
  return {std::string(flag->fallback), "--" + std::string(name)};
}

std::int64_t Flags::number(std::string_view name) const {
  return integer_of((*this)[name]).value_or(0);
}

std::string Flags::refuse(std::string_view name, const std::string& why) const {
  const config::Setting found = setting(name);
  return found.source + " '" + found.value + "': " + why;
}

tl::expected<Flags, std::string> read_flags(const std::vector<std::string>& arguments,
                                            const std::vector<std::string>& environment) {
  Flags flags;
  if (Problem wrong = read_arguments(arguments, flags)) return tl::unexpected(*wrong);
  if (!flags.answer.empty()) return flags;
  const std::string path = config_file_of(flags, environment);
  if (path.empty()) {
    if (Problem wrong = read_variables(environment, flags)) return tl::unexpected(*wrong);
  } else {
    flags = {};
    flags.notes.push_back("loading " + path + "; other flags and ETCD_* variables are ignored");
    if (Problem wrong = read_yaml(path, flags)) {
      return tl::unexpected("--config-file " + path + ": " + *wrong);
    }
  }
  if (Problem wrong = apply_treatments(flags)) return tl::unexpected(*wrong);
  return flags;
}

}  // namespace aspen::etcd
