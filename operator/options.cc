#include "operator/options.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <string_view>

#include "node/base/flag_words.h"
#include "node/base/ids.h"
#include "node/base/nearest.h"
#include "node/base/quantity.h"
#include "node/base/written_address.h"
#include "node/version.h"

namespace aspen {

namespace {

constexpr int exit_usage = 2;
constexpr std::size_t namespace_bytes_max = 63;  // RFC 1123, as Kubernetes wants it
constexpr std::size_t secret_bytes_max = 253;
constexpr std::size_t watched_namespaces_max = 64;  // each has its own watches

struct Flag {
  const char* name;
  const char* help;
  const char* fallback;
};

constexpr Flag flags[] = {
    {"kubeconfig", "Path to a kubeconfig file; default: the pod's service account", ""},
    {"watch-namespaces", "Comma-separated namespaces to watch for clusters; default: all", ""},
    {"namespace", "Namespace of the operator and its leader lease; default: the pod's namespace",
     ""},
    {"identity",
     "Holder identity in the leader lease; default: the pod's name and UID, or the host name and a "
     "random suffix",
     ""},
    {"listen-http",
     "host:port for metrics and health checks; omit the host to listen on all addresses",
     "[::]:8080"},
    {"node-image",
     "Image for clusters without spec.image. Jobs use it as given; members use the tag in "
     "spec.version. Default: aspen/node with the operator's version",
     ""},
    {"node-pull-secrets",
     "Comma-separated image pull Secrets for member pods; each must exist in the cluster's "
     "namespace",
     ""},
    {"pod-user",
     "UID and GID of member pods, or none to let an admission controller set them, as on OpenShift",
     "65532"},
    {"ca-grace",
     "Time that clients get to reload their certificates at each of the two steps of a CA rotation",
     "24h"},
    {"log-format", "Log format: text or json", "json"},
    {"log-level", "Log level: debug, info, warn or error", "info"},
};

// Values as text, before they are checked.
struct Raw {
  std::map<std::string, std::string> values;
  std::map<std::string, std::string> sources;  // of those that are not the command line's

  [[nodiscard]] const std::string& at(const std::string& key) const { return values.at(key); }
  // "--log-level 'loud': why", or with the variable that gave it.
  [[nodiscard]] std::string refuse(const std::string& key, const std::string& why) const {
    const auto source = sources.find(key);
    return (source == sources.end() ? "--" + key : source->second) + " '" + at(key) + "': " + why;
  }
};

std::vector<std::string> known_keys() {
  std::vector<std::string> keys;
  for (const Flag& flag : flags) keys.emplace_back(flag.name);
  return keys;
}

std::string variable_name(const std::string& key) {
  std::string name = "ASPEN_OPERATOR_" + key;
  std::ranges::transform(name, name.begin(), [](char c) {
    if (c == '-') return '_';
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  return name;
}

// Empty if it is not set.
std::string variable(const Surroundings& surroundings, const std::string& name) {
  for (const std::string& each : surroundings.environment) {
    if (each.starts_with(name + "=")) return each.substr(name.size() + 1);
  }
  return {};
}

// Takes what the command line left open from the environment.
void read_environment(const Surroundings& surroundings, const CLI::App& app, Raw& raw) {
  for (const std::string& key : known_keys()) {
    const std::string name = variable_name(key);
    const std::string value = variable(surroundings, name);
    if (value.empty() || app.get_option("--" + key)->count() > 0) continue;
    raw.values[key] = value;
    raw.sources[key] = name;
  }
}

// A Kubernetes service named aspen-operator gives every pod an ASPEN_OPERATOR_SERVICE_HOST: only
// what looks like a mistyped key is warned of.
std::vector<std::string> mistyped_variables(const Surroundings& surroundings) {
  constexpr std::size_t distance_max = 2;
  std::vector<std::string> names;
  for (const std::string& key : known_keys()) names.push_back(variable_name(key));
  std::vector<std::string> warnings;
  for (const std::string& each : surroundings.environment) {
    const std::string name = each.substr(0, each.find('='));
    if (!name.starts_with("ASPEN_OPERATOR_") || std::ranges::count(names, name) > 0) continue;
    const std::string near = nearest(name, names);
    if (near.empty() || edit_distance(name, near) > distance_max) continue;
    warnings.emplace_back("the environment variable ")
        .append(name)
        .append(" is not known; did you mean ")
        .append(near)
        .append("?");
  }
  return warnings;
}

std::string unknown(const std::string& what, const std::string& word,
                    const std::vector<std::string>& known) {
  std::string text = "unknown " + what + " '" + word + "'";
  const std::string near = nearest(word, known);
  if (!near.empty()) text += "; did you mean '" + near + "'?";
  return text + " (--help lists all)";
}

// What the parser stumbled over, if it is a flag or a command that does not exist.
std::optional<std::string> stumbled_over(const std::vector<std::string>& arguments) {
  const std::vector<std::string> known = known_keys();
  bool value_follows = false;
  for (const std::string& argument : arguments) {
    if (std::exchange(value_follows, false)) continue;
    if (!argument.starts_with("--")) {
      if (argument == "selfcheck") continue;
      return unknown("command", argument, {"selfcheck"});
    }
    const std::string key = argument.substr(2, argument.find('=') - 2);
    if (key == "help" || key == "version") continue;
    if (std::ranges::count(known, key) == 0) return unknown("flag", key, known);
    value_follows = argument.find('=') == std::string::npos;
  }
  return std::nullopt;
}

bool valid_namespace(std::string_view name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  };
  return !name.empty() && name.size() <= namespace_bytes_max && name.front() != '-' &&
         name.back() != '-' && std::ranges::all_of(name, allowed);
}

// Parts between commas, without the blanks around them.
std::vector<std::string> split(const std::string& list) {
  std::vector<std::string> parts;
  for (std::size_t begin = 0; begin < list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    std::string part = list.substr(begin, end - begin);
    part.erase(part.find_last_not_of(' ') + 1);
    part.erase(0, std::min(part.find_first_not_of(' '), part.size()));
    parts.push_back(std::move(part));
    begin = end + 1;
  }
  return parts;
}

// RFC 1123, with points.
bool valid_secret(std::string_view name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  };
  const auto edge = [](char c) { return c != '-' && c != '.'; };
  return !name.empty() && name.size() <= secret_bytes_max && edge(name.front()) &&
         edge(name.back()) && std::ranges::all_of(name, allowed);
}

using Wrong = std::optional<std::string>;

Wrong check_namespaces(const Raw& raw, const Surroundings& surroundings, OperatorOptions& options) {
  const std::string& list = raw.at("watch-namespaces");
  for (const std::string& name : split(list)) {
    if (!valid_namespace(name)) {
      return raw.refuse("watch-namespaces", "expected namespace names, such as prod,test");
    }
    if (std::ranges::count(options.watch_namespaces, name) == 0) {
      options.watch_namespaces.push_back(name);
    }
  }
  if (options.watch_namespaces.size() > watched_namespaces_max) {
    return std::string(
        "--watch-namespaces: expected at most 64; omit the flag to watch all namespaces");
  }
  const std::string& file = surroundings.namespace_file;
  options.own_namespace = raw.at("namespace");
  if (options.own_namespace.empty())
    options.own_namespace = variable(surroundings, "POD_NAMESPACE");
  if (options.own_namespace.empty()) options.own_namespace = file.substr(0, file.find('\n'));
  if (options.own_namespace.empty() && !options.kubeconfig.empty()) {
    options.own_namespace = "default";
  }
  if (options.own_namespace.empty()) {
    return std::string(
        "not running in a pod: expected --kubeconfig FILE, or --namespace NAME and a mounted "
        "service account");
  }
  if (valid_namespace(options.own_namespace)) return std::nullopt;
  return raw.refuse("namespace", "expected the name of a namespace");
}

Wrong check_log(const Raw& raw, OperatorOptions& options) {
  const std::string& format = raw.at("log-format");
  if (format != "text" && format != "json") {
    return raw.refuse("log-format", "expected text or json");
  }
  options.log_format = format == "json" ? OperatorLogFormat::json : OperatorLogFormat::text;
  options.log_level = raw.at("log-level");
  for (const char* level : {"debug", "info", "warn", "error"}) {
    if (options.log_level == level) return std::nullopt;
  }
  return raw.refuse("log-level", "expected debug, info, warn or error");
}

Wrong check_grace(const Raw& raw, OperatorOptions& options) {
  constexpr std::int64_t seconds_max = 366 * 86'400;
  const Result<Duration> grace = parse_duration(raw.at("ca-grace"));
  const auto seconds =
      std::chrono::duration_cast<std::chrono::seconds>(grace.value_or(Duration{0})).count();
  if (!grace || seconds > seconds_max) {
    return raw.refuse("ca-grace",
                      "expected a duration of at most a year, such as 90s, 10m, 24h or 7d");
  }
  options.ca_grace_seconds = seconds;
  return std::nullopt;
}

Wrong check_listen(const Raw& raw, OperatorOptions& options) {
  Result<std::string> address = parse_port_address(raw.at("listen-http"));
  if (!address) return raw.refuse("listen-http", address.error().what);
  options.listen_http = *std::move(address);
  return std::nullopt;
}

Wrong check_pod_user(const Raw& raw, OperatorOptions& options) {
  const std::string& text = raw.at("pod-user");
  options.pod_user.reset();
  if (text == "none") return std::nullopt;
  int user = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, code] = std::from_chars(text.data(), end, user);
  if (code != std::errc() || stop != end || user < 1) {
    return raw.refuse("pod-user", "expected a number from 1 to 2147483647, or none");
  }
  options.pod_user = user;
  return std::nullopt;
}

// Of the processes of one pod one runs at a time: the next one goes on with the last one's lease.
std::string identity_of(const Surroundings& surroundings) {
  std::string name = variable(surroundings, "POD_NAME");
  if (name.empty()) name = surroundings.host_name;
  if (name.empty()) name = "aspen-operator";
  const std::string uid = variable(surroundings, "POD_UID");
  return name + "_" + (uid.empty() ? to_hex(surroundings.random) : uid);
}

Wrong check(const Raw& raw, const Surroundings& surroundings, OperatorOptions& options) {
  options.kubeconfig = raw.at("kubeconfig");
  if (auto wrong = check_listen(raw, options)) return wrong;
  options.node_image = raw.at("node-image");
  if (options.node_image.empty()) options.node_image = std::string("aspen/node:") + version;
  // Other versions of it are its other tags.
  const bool digest = options.node_image.find('@') != std::string::npos;
  if (digest || split_image(options.node_image).repository.empty()) {
    return raw.refuse("node-image",
                      std::string("expected an image and its tag, such as aspen/node:") + version);
  }
  options.node_pull_secrets = split(raw.at("node-pull-secrets"));
  if (!std::ranges::all_of(options.node_pull_secrets, valid_secret)) {
    return raw.refuse("node-pull-secrets", "expected names of Secrets, such as registry");
  }
  if (auto wrong = check_pod_user(raw, options)) return wrong;
  if (auto wrong = check_grace(raw, options)) return wrong;
  options.identity = raw.at("identity");
  if (options.identity.empty()) options.identity = identity_of(surroundings);
  if (auto wrong = check_namespaces(raw, surroundings, options)) return wrong;
  return check_log(raw, options);
}

OperatorCommand refused(const std::string& text) {
  return {std::nullopt, "aspen-operator: " + text + "\n", {}, exit_usage};
}

OperatorCommand told(const std::string& text) {
  return {std::nullopt, text, {}, 0};
}

}  // namespace

ImageName split_image(const std::string& image) {
  const std::size_t colon = image.rfind(':');
  const std::size_t slash = image.rfind('/');
  // A colon before the last slash is a registry's port.
  if (colon == std::string::npos || (slash != std::string::npos && colon < slash)) {
    return {image, ""};
  }
  return {image.substr(0, colon), image.substr(colon + 1)};
}

OperatorCommand parse_operator_command(const std::vector<std::string>& arguments,
                                       const Surroundings& surroundings) {
  CLI::App app(
      "Kubernetes operator that creates and manages Aspen clusters from AspenCluster resources.",
      "aspen-operator");
  Raw raw;
  for (const Flag& flag : flags) {
    raw.values[flag.name] = flag.fallback;
    app.add_option(std::string("--") + flag.name, raw.values[flag.name], flag.help)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
        ->capture_default_str();
  }
  app.set_version_flag("--version", std::string("aspen-operator ") + version);
  app.fallthrough();
  app.footer(
      "Every flag can also be set as an environment variable "
      "(ASPEN_OPERATOR_LOG_LEVEL=debug).\nFlags take precedence.\nExit status: 0 success, 1 "
      "selfcheck failed, 2 usage or configuration error.");
  const CLI::App* selfcheck = app.add_subcommand(
      "selfcheck",
      "Check the connection to the API server, the CRD and the operator's RBAC permissions");
  if (auto wrong = flag_without_value(arguments, known_keys())) return refused(*wrong);
  std::vector<std::string> words = split_empty_values(arguments);
  std::ranges::reverse(words);  // CLI11 takes a vector from its back
  try {
    app.parse(words);
  } catch (const CLI::CallForHelp&) {
    return told(app.help());
  } catch (const CLI::CallForVersion&) {
    return told(std::string("aspen-operator ") + version + "\n");
  } catch (const CLI::ParseError& error) {
    if (auto wrong = stumbled_over(arguments)) return refused(*wrong);
    return refused(error.what());
  }
  read_environment(surroundings, app, raw);
  OperatorOptions options;
  if (selfcheck->parsed()) options.verb = OperatorVerb::selfcheck;
  if (auto wrong = check(raw, surroundings, options)) return refused(*wrong);
  return {options, "", mistyped_variables(surroundings), 0};
}

}  // namespace aspen
