#include "operator/options.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "node/base/ids.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/written_address.h"
#include "node/platform/flags/settings.h"
#include "node/version.h"

namespace aspen {

namespace {

constexpr int exit_usage = 2;
constexpr std::size_t namespace_bytes_max = 63;  // RFC 1123, as Kubernetes wants it
constexpr std::size_t secret_bytes_max = 253;
constexpr std::size_t watched_namespaces_max = 64;  // each has its own watches

using platform::Settings;

constexpr platform::Flag flags[] = {
    {"kubeconfig", "FILE", "Path to a kubeconfig file; default: the pod's service account", ""},
    {"watch-namespaces", "NAME,...",
     "Comma-separated namespaces to watch for clusters; default: all", ""},
    {"namespace", "NAME",
     "Namespace of the operator and its leader lease; default: the pod's namespace", ""},
    {"identity", "TEXT",
     "Holder identity in the leader lease; default: the pod's name and UID, or the host name and a "
     "random suffix",
     ""},
    {"listen-http", "HOST:PORT",
     "host:port for metrics and health checks; omit the host to listen on all addresses",
     "[::]:8080"},
    {"node-image", "IMAGE",
     "Image for clusters without spec.image. Jobs use it as given; members use the tag in "
     "spec.version. Default: aspen/node with the operator's version",
     ""},
    {"node-pull-secrets", "NAME,...",
     "Comma-separated image pull Secrets for member pods; each must exist in the cluster's "
     "namespace",
     ""},
    {"pod-user", "UID|none",
     "UID and GID of member pods, or none to let an admission controller set them, as on OpenShift",
     "65532"},
    {"ca-grace", "TIME",
     "Time that clients get to reload their certificates at each of the two steps of a CA rotation",
     "24h"},
    {"max-concurrent-backups", "N", "Number of clusters that are backed up at a time", "10"},
    {"log-format", "text|json", "Log format: text or json", "json"},
    {"log-level", "LEVEL", "Log level: debug, info, warn or error", "info"},
};

constexpr platform::Program operator_program{
    .name = "aspen-operator",
    .version = version,
    .summary =
        "Kubernetes operator that creates and manages Aspen clusters from AspenCluster resources.",
    .footer =
        "Every flag can also be set as an environment variable (ASPEN_OPERATOR_LOG_LEVEL=debug).\n"
        "Flags take precedence.\nExit status: 0 success, 1 selfcheck failed, 2 usage or "
        "configuration error.",
    .variable_prefix = "ASPEN_OPERATOR_",
    .flags = flags,
    .command = "selfcheck",
    .command_help =
        "Check the connection to the API server, the CRD and the operator's RBAC permissions"};

// Empty if it is not set.
std::string variable(const Surroundings& surroundings, const std::string& name) {
  for (const std::string& each : surroundings.environment) {
    if (each.starts_with(name + "=")) return each.substr(name.size() + 1);
  }
  return {};
}

// RFC 1123, with points.
bool valid_secret(std::string_view name) {
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  return !name.empty() && name.size() <= secret_bytes_max && plain(name.front()) &&
         plain(name.back()) &&
         std::ranges::all_of(name, [&](char c) { return plain(c) || c == '-' || c == '.'; });
}

bool valid_namespace(std::string_view name) {
  return valid_secret(name) && name.size() <= namespace_bytes_max && name.find('.') == name.npos;
}

// Parts between commas, without the blanks around them. A comma may end the list.
std::vector<std::string> split(const std::string& list) {
  std::vector<std::string> parts;
  for (const std::string_view part : split_at(list, ",")) parts.emplace_back(trimmed(part));
  if (list.empty() || list.ends_with(',')) parts.pop_back();
  return parts;
}

using Wrong = std::optional<std::string>;

Wrong check_namespaces(const Settings& settings, const Surroundings& surroundings,
                       OperatorOptions& options) {
  const std::string& list = settings["watch-namespaces"];
  for (const std::string& name : split(list)) {
    if (!valid_namespace(name)) {
      return settings.refuse("watch-namespaces", "expected namespace names, such as prod,test");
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
  options.own_namespace = settings["namespace"];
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
  return settings.refuse("namespace", "expected the name of a namespace");
}

Wrong check_log(const Settings& settings, OperatorOptions& options) {
  const std::string& format = settings["log-format"];
  if (format != "text" && format != "json") {
    return settings.refuse("log-format", "expected text or json");
  }
  options.log_format = format == "json" ? OperatorLogFormat::json : OperatorLogFormat::text;
  options.log_level = settings["log-level"];
  for (const char* level : {"debug", "info", "warn", "error"}) {
    if (options.log_level == level) return std::nullopt;
  }
  return settings.refuse("log-level", "expected debug, info, warn or error");
}

Wrong check_grace(const Settings& settings, OperatorOptions& options) {
  constexpr std::int64_t seconds_max = 366 * 86'400;
  const Result<Duration> grace = parse_duration(settings["ca-grace"]);
  const auto seconds =
      std::chrono::duration_cast<std::chrono::seconds>(grace.value_or(Duration{0})).count();
  if (!grace || seconds > seconds_max) {
    return settings.refuse("ca-grace",
                           "expected a duration of at most a year, such as 90s, 10m, 24h or 7d");
  }
  options.ca_grace_seconds = seconds;
  return std::nullopt;
}

Wrong check_listen(const Settings& settings, OperatorOptions& options) {
  Result<std::string> address = parse_port_address(settings["listen-http"]);
  if (!address) return settings.refuse("listen-http", address.error().what);
  options.listen_http = *std::move(address);
  return std::nullopt;
}

Wrong check_pod_user(const Settings& settings, OperatorOptions& options) {
  const std::string& text = settings["pod-user"];
  options.pod_user.reset();
  if (text == "none") return std::nullopt;
  const int user = parse_number<int>(text).value_or(0);
  if (user < 1) {
    return settings.refuse("pod-user", "expected a number from 1 to 2147483647, or none");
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

Wrong check(const Settings& settings, const Surroundings& surroundings, OperatorOptions& options) {
  options.kubeconfig = settings["kubeconfig"];
  if (auto wrong = check_listen(settings, options)) return wrong;
  options.node_image = settings["node-image"];
  if (options.node_image.empty()) options.node_image = std::string("aspen/node:") + version;
  // Other versions of it are its other tags.
  const bool digest = options.node_image.find('@') != std::string::npos;
  if (digest || split_image(options.node_image).repository.empty()) {
    return settings.refuse(
        "node-image", std::string("expected an image and its tag, such as aspen/node:") + version);
  }
  options.node_pull_secrets = split(settings["node-pull-secrets"]);
  if (!std::ranges::all_of(options.node_pull_secrets, valid_secret)) {
    return settings.refuse("node-pull-secrets", "expected names of Secrets, such as registry");
  }
  if (auto wrong = check_pod_user(settings, options)) return wrong;
  if (auto wrong = check_grace(settings, options)) return wrong;
  options.concurrent_backups =
      parse_number<std::size_t>(settings["max-concurrent-backups"]).value_or(0);
  if (options.concurrent_backups == 0)
    return settings.refuse("max-concurrent-backups", "expected a number of at least 1");
  options.identity = settings["identity"];
  if (options.identity.empty()) options.identity = identity_of(surroundings);
  if (auto wrong = check_namespaces(settings, surroundings, options)) return wrong;
  return check_log(settings, options);
}

OperatorCommand refused(const std::string& text) {
  return {std::nullopt, "aspen-operator: " + text + "\n", exit_usage};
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
  Settings settings(operator_program);
  const auto told = settings.read_command_line(arguments);
  if (!told) return refused(told.error());
  if (!told->empty()) return {std::nullopt, *told, 0};
  // With a typo in ASPEN_OPERATOR_WATCH_NAMESPACES, it would take over the clusters of all.
  const std::vector<std::string> typos = settings.read_environment(surroundings.environment);
  if (!typos.empty()) return refused(typos.front());
  OperatorOptions options;
  if (settings.has_command()) options.verb = OperatorVerb::selfcheck;
  if (auto wrong = check(settings, surroundings, options)) return refused(*wrong);
  return {options, "", 0};
}

}  // namespace aspen
