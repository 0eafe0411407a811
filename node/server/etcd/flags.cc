#include "node/server/etcd/flags.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/nearest.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/platform/posix/written_file.h"
#include "node/server/config/etcd_flags.h"
#include "node/server/config/foreign_flags.h"
#include "node/version.h"
#include "node/wire/etcd_names.h"

namespace aspen::etcd {

namespace {

using config::Flag;
using Problem = std::optional<std::string>;

constexpr std::size_t yaml_bytes_max = std::size_t{1024} * 1024;

constexpr int yaml_merges_max = 256;  // aliases can form a cycle

// As Go's flag package reads one: with underscores, and the prefixes 0x, 0o, 0b and 0. Unsigned
// values beyond the range saturate.
std::optional<std::int64_t> integer_of(std::string text) {
  text = lower_case(text);
  std::erase(text, '_');
  std::string_view digits = text;
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  int base = digits.starts_with('0') && digits.find_first_of("89") == std::string::npos ? 8 : 10;
  for (const auto& [prefix, its_base] : {std::pair("0x", 16), {"0o", 8}, {"0b", 2}}) {
    if (!digits.starts_with(prefix)) continue;
    digits.remove_prefix(2);
    base = its_base;
    break;
  }
  const auto value = parse_number<std::uint64_t>(digits, base);
  if (!value) return std::nullopt;
  const auto magnitude = static_cast<std::int64_t>(std::min<std::uint64_t>(*value, INT64_MAX));
  return negative ? -magnitude : magnitude;
}

// Also a float without a fraction: Helm renders large numbers as 8.589934592e+09.
std::optional<std::int64_t> yaml_integer_of(std::string text) {
  if (const std::optional<std::int64_t> plain = integer_of(text)) return plain;
  std::erase(text, '_');
  const std::string_view digits = std::string_view(text).substr(text.starts_with('+') ? 1 : 0);
  double value = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
  if (error != std::errc() || end != digits.end() || !std::isfinite(value)) return std::nullopt;
  if (std::floor(value) < value) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(value, -9e18, 9e18));
}

Problem normalise(config::FlagType type, std::string& value) {
  const auto among = [&value](std::initializer_list<std::string_view> words) {
    return std::ranges::contains(words, value);
  };
  if (type == config::FlagType::boolean) {
    const bool yes = among({"1", "t", "T", "true", "TRUE", "True"});
    if (!yes && !among({"0", "f", "F", "false", "FALSE", "False"})) return "expected true or false";
    value = yes ? "true" : "false";
  } else if (type == config::FlagType::number) {
    const std::optional<std::int64_t> number = integer_of(value);
    if (!number) return "expected a whole number";
    value = std::to_string(*number);
  } else if (type == config::FlagType::duration) {
    const std::optional<Duration> duration = duration_of(value);
    if (!duration) return "expected a duration, such as 5s or 10m";
    if (!parse_duration(value)) value = std::to_string(duration->count()) + "ns";
  }
  return std::nullopt;
}

// The value of an ignored flag is not checked.
Problem give(Flags& flags, const Flag& flag, config::Setting setting) {
  const config::FlagType type =
      flag.treatment == config::Treatment::ignored ? config::FlagType::text : flag.type;
  if (const Problem wrong = normalise(type, setting.value)) {
    return setting.source + " '" + setting.value + "': " + *wrong;
  }
  flags.given[std::string(flag.name)] = std::move(setting);
  return std::nullopt;
}

// etcd 3.7 does not read a variable or a YAML key of an older release. So here it neither stops
// the start nor overrides the current spelling.
bool is_outdated(std::string_view name) {
  return name.starts_with("experimental-") || name == "debug" || name == "log-output" ||
         name == "proxy" || name == "discovery";
}

void give_outdated(Flags& flags, const Flag& flag, const config::Setting& setting) {
  const std::string ignoring = "ignoring " + setting.source + ": ";
  if (flags.given.contains(flag.name)) {
    flags.notes.push_back(ignoring + flags.setting(flag.name).source + " is set");
  } else if (flag.treatment == config::Treatment::refused) {
    if (setting.value != flag.fallback) flags.notes.push_back(ignoring + std::string(flag.note));
  } else if (const Problem wrong = give(flags, flag, setting)) {
    flags.notes.push_back("ignoring " + *wrong);
  }
}

std::string suggestion_for(const std::string& name) {
  std::vector<std::string> names;
  for (const Flag& flag : config::all_flags()) names.emplace_back(flag.name);
  const std::string near = nearest(name, names);
  return near.empty() ? "" : "; did you mean " + near + "?";
}

std::string answer_to(std::string_view name) {
  if (name == "help" || name == "h") return config::help_text();
  if (name == "help-markdown") return config::help_markdown();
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
    if (word.substr(begin) == "version=false") continue;
    flags.answer = answer_to(name);
    if (!flags.answer.empty()) break;
    const Flag* flag = config::find_flag(name);
    if (flag == nullptr) return "flag provided but not defined: -" + name + suggestion_for(name);
    std::string value = "true";
    if (equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else if (flag->type != config::FlagType::boolean) {
      if (++i == arguments.size()) return "flag needs an argument: -" + name;
      value = arguments[i];
    }
    if (Problem wrong = give(flags, *flag, {value, "--" + name})) return wrong;
  }
  return std::nullopt;
}

constexpr std::string_view variable_prefix = "ETCD_";

Problem read_variables(const std::vector<std::string>& environment, Flags& flags) {
  const auto by_flag = flags.given;
  for (const std::string& entry : environment) {
    const std::size_t equals = entry.find('=');
    if (!entry.starts_with(variable_prefix) || equals >= entry.size() - 1) continue;
    const std::string variable = entry.substr(0, equals);
    const Flag* flag = config::find_flag(config::flag_of_variable(variable));
    if (flag == nullptr) {
      flags.notes.push_back("unrecognized environment variable " + variable);
    } else if (is_outdated(config::flag_of_variable(variable))) {
      give_outdated(flags, *flag, {entry.substr(equals + 1), variable});
    } else if (by_flag.contains(flag->name)) {
      return "conflicting environment variable " + variable + " is shadowed by the flag --" +
             std::string(flag->name) + ": unset one of them";
    } else if (Problem wrong = give(flags, *flag, {entry.substr(equals + 1), variable})) {
      return wrong;
    }
  }
  return std::nullopt;
}

using YamlEntries = std::map<std::string, YAML::Node>;

// As etcd reads a mapping: keys have no case, and the last of a name counts, merged or not.
Problem collect_entries(const YAML::Node& mapping, YamlEntries& into, int& merges) {
  if (!mapping.IsMap() && !mapping.IsNull()) return "expected a YAML mapping of names to values";
  for (const auto& entry : mapping) {
    if (entry.first.Scalar() != "<<") {
      into[lower_case(entry.first.Scalar())].reset(entry.second);
      continue;
    }
    const YAML::Node& merged = entry.second;
    for (std::size_t i = merged.IsSequence() ? merged.size() : 1; i-- > 0;) {
      if (++merges > yaml_merges_max) return "expected at most 256 merges (<<), without a cycle";
      Problem wrong = collect_entries(merged.IsSequence() ? merged[i] : merged, into, merges);
      if (wrong) return wrong;
    }
  }
  return std::nullopt;
}

// The flag that a key stands for. `section` is empty at the top level.
std::string flag_of_key(const std::string& section, const std::string& key) {
  if (section.empty()) return key;
  if (section == "discovery-config") return "discovery-" + key;
  const bool peer = section == "peer-transport-security";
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
  if (node.IsMap() && flag.treatment == config::Treatment::honoured && !is_outdated(source)) {
    return source + ": expected a value or a list";
  }
  if (node.IsSequence()) {
    for (const YAML::Node& item : node) value += (value.empty() ? "" : ",") + item.Scalar();
  }
  if (value.empty()) return std::nullopt;
  bool truth = false;
  if (flag.type == config::FlagType::boolean && YAML::convert<bool>::decode(node, truth)) {
    value = truth ? "true" : "false";
  }
  const std::optional<std::int64_t> number = yaml_integer_of(value);
  if (number && flag.type == config::FlagType::number) value = std::to_string(*number);
  if (number && flag.type == config::FlagType::duration) value = std::to_string(*number) + "ns";
  if (!is_outdated(source)) return give(flags, flag, {value, source});
  give_outdated(flags, flag, {value, source});
  return std::nullopt;
}

Problem read_yaml_mapping(const std::string& section, const YAML::Node& mapping, Flags& flags) {
  YamlEntries entries;
  int merges = 0;
  if (const Problem wrong = collect_entries(mapping, entries, merges)) {
    return section.empty() ? *wrong : section + ": " + *wrong;
  }
  const std::string prefix = section.empty() ? "" : section + ".";
  std::vector<std::string> sections;
  for (const auto& [key, value] : entries) {
    const std::string source = prefix + key;
    if (source == "client-transport-security" || source == "peer-transport-security" ||
        source == "discovery-config") {
      sections.push_back(key);
    } else if (const Flag* flag = config::find_flag(flag_of_key(section, key))) {
      if (Problem wrong = give_yaml(flags, *flag, value, source)) return wrong;
    } else if (section.empty() || value.IsScalar() || value.size() > 0) {
      std::string& note = flags.notes.emplace_back("unknown key '");
      note.append(source).append("' in the configuration file");
      note.append(section.empty() ? suggestion_for(key) : "; it has no effect, as in etcd");
    }
  }
  // Last, because etcd reads these settings only from their sections.
  for (const std::string& key : sections) {
    if (Problem wrong = read_yaml_mapping(key, entries[key], flags)) return wrong;
  }
  return std::nullopt;
}

Problem read_yaml(const std::string& path, Flags& flags) {
  const Result<std::string> text = platform::posix::read_written_text(path, yaml_bytes_max);
  if (!text) return text.error().what;
  try {
    std::vector<YAML::Node> documents = YAML::LoadAll(*text);
    if (documents.empty()) documents.emplace_back();
    const auto has_content = [](const YAML::Node& document) { return !document.IsNull(); };
    if (std::any_of(documents.begin() + 1, documents.end(), has_content)) {
      return "it has several YAML documents: remove the line `---` between them";
    }
    return read_yaml_mapping("", documents.front(), flags);
  } catch (const YAML::Exception& error) {
    return error.what();
  }
}

std::string config_file_of(const Flags& flags, const std::vector<std::string>& environment) {
  constexpr std::string_view prefix = "ETCD_CONFIG_FILE=";
  if (!flags["config-file"].empty()) return flags["config-file"];
  for (const std::string& entry : environment) {
    if (entry.starts_with(prefix)) return entry.substr(prefix.size());
  }
  return {};
}

// The file replaces flags and variables, but must not silently open what they protect.
Problem dropped_protection(const Flags& replaced, const Flags& file) {
  for (const auto& [name, setting] : replaced.given) {
    if (!config::is_protection(name) || !replaced.is_set(name) || file.is_set(name)) continue;
    return setting.source + " has no effect beside --config-file: move it into the file";
  }
  return std::nullopt;
}

Problem apply_treatments(Flags& flags) {
  for (const auto& [name, setting] : flags.given) {
    const Flag& flag = *config::find_flag(name);
    const std::string note(flag.note);
    if (flag.treatment == config::Treatment::ignored) {
      flags.notes.push_back("ignoring " + setting.source + ": " + note);
    }
    const bool differs = !setting.value.empty() && setting.value != flag.fallback;
    if (flag.treatment != config::Treatment::refused || !differs) continue;
    if (name == "proxy") return flags.refuse(name, note);
    flags.discovery_error = setting.source + ": " + note;  // the value may be a secret
  }
  return std::nullopt;
}

}  // namespace

std::optional<Duration> duration_of(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return Duration::zero();
  const Result<Duration> duration = parse_duration(text);
  if (!duration) return std::nullopt;
  return negative ? Duration::zero() : *duration;
}

config::Setting Flags::setting(std::string_view name) const {
  const auto found = given.find(name);
  if (found != given.end()) return found->second;
  const Flag* flag = config::find_flag(name);
  ASPEN_ASSERT(flag != nullptr);
  return {std::string(flag->fallback), "--" + std::string(name)};
}

bool Flags::is_set(std::string_view name) const {
  const std::string value = (*this)[name];
  return !value.empty() && value != config::find_flag(name)->fallback;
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
    Flags replaced = std::exchange(flags, {});
    for (const std::string& entry : environment) {
      static_cast<void>(read_variables({entry}, replaced));  // an invalid one has no effect either
    }
    flags.notes.push_back("loading " + path + "; other flags and ETCD_* variables are ignored");
    if (Problem wrong = read_yaml(path, flags)) {
      return tl::unexpected("--config-file " + path + ": " + *wrong);
    }
    if (Problem wrong = dropped_protection(replaced, flags)) return tl::unexpected(*wrong);
    flags.given["config-file"] = {path, "--config-file"};
  }
  if (Problem wrong = apply_treatments(flags)) return tl::unexpected(*wrong);
  return flags;
}

}  // namespace aspen::etcd
