#include "node/server/config/foreign_flags.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/base/quantity.h"

namespace aspen::config {

namespace {

using Pair = std::pair<std::string_view, std::string_view>;

constexpr Pair counterparts[] = {
    {"name", "--name"},
    {"data-dir",
     "--data-dir, with a new directory; 'aspenctl snapshot restore' converts etcd's data"},
    {"log-level", "--log-level"},
    {"log-format", "--log-format, which takes json, or text for etcd's console"},
    {"election-timeout", "--election-timeout, with the unit ms"},
    {"heartbeat-interval", "--heartbeat-interval, with the unit ms"},
    {"listen-client-urls", "--listen-client, which takes one address"},
    {"listen-client-http-urls", "--listen-client, which serves both gRPC and HTTP"},
    {"listen-peer-urls", "--listen-peer, which takes one address"},
    {"listen-metrics-urls", "--listen-http, which takes one address and serves no TLS"},
    {"advertise-client-urls", "--advertise-client, which takes one address"},
    {"initial-advertise-peer-urls", "--advertise-peer, which takes one address"},
    {"cert-file", "--client-tls-cert"},
    {"key-file", "--client-tls-key"},
    {"trusted-ca-file", "--client-tls-ca"},
    {"client-cert-auth", "--client-tls-ca, which makes client certificates mandatory"},
    {"peer-cert-file", "--peer-tls-cert"},
    {"peer-key-file", "--peer-tls-key"},
    {"peer-trusted-ca-file", "--peer-tls-ca"},
    {"peer-client-cert-auth", "--peer-tls-ca"},
    {"config-file", "--config, which takes Aspen's keys in TOML, not etcd's YAML"},
    {"quota-backend-bytes", "--quota-bytes"},
    {"watch-progress-notify-interval", "--watch-progress-interval"},
    {"experimental-watch-progress-notify-interval", "--watch-progress-interval"},
    {"logger", "--log-format json"},
    {"initial-cluster", "--initial-cluster"},
    {"initial-cluster-state", "--initial-cluster-state"},
    {"initial-cluster-token", "--initial-cluster-token"},
    {"client-crl-file", "--client-tls-crl"},
    {"peer-crl-file", "--peer-tls-crl"},
    {"max-request-bytes", "--max-request-bytes"},
    {"max-txn-ops", "--max-txn-ops"},
    {"grpc-keepalive-min-time", "--grpc-keepalive-min-time"},
    {"grpc-keepalive-interval", "--grpc-keepalive-interval"},
    {"grpc-keepalive-timeout", "--grpc-keepalive-timeout"},
    {"force-new-cluster", "'aspenctl recover', which keeps the data of this member"},
};

// Flags without a counterpart whose removal changes what clients or peers can do.
constexpr Pair consequences[] = {
    {"auto-tls", "the client port serves plaintext unless --client-tls-cert is set"},
    {"peer-auto-tls",
     "peer traffic is plaintext unless --peer-tls-cert or --peer-transport quic is set"},
    {"client-cert-allowed-hostname",
     "Aspen accepts every client certificate issued by a CA in --client-tls-ca"},
    {"peer-cert-allowed-cn",
     "a SAN of each peer certificate must match the peer's host or member name"},
    {"peer-cert-allowed-hostname",
     "a SAN of each peer certificate must match the peer's host or member name"},
    {"wal-dir", "mount the log's volume at log/ in --data-dir"},
};

constexpr std::string_view without_counterpart[] = {
    "auth-token",
    "backend-batch-interval",
    "backend-batch-limit",
    "backend-bbolt-freelist-type",
    "bootstrap-defrag-threshold-megabytes",
    "cipher-suites",
    "client-cert-file",
    "client-key-file",
    "compact-hash-check-time",
    "compaction-batch-limit",
    "compaction-sleep-interval",
    "corrupt-check-time",
    "cors",
    "discovery",
    "downgrade-check-time",
    "enable-distributed-tracing",
    "enable-grpc-gateway",
    "enable-log-rotation",
    "enable-pprof",
    "enable-v2",
    "feature-gates",
    "host-whitelist",
    "initial-election-tick-advance",
    "log-outputs",
    "log-rotation-config-json",
    "max-concurrent-streams",
    "max-learners",
    "max-snapshots",
    "max-wals",
    "memory-mlock",
    "metrics",
    "peer-client-cert-file",
    "peer-client-key-file",
    "peer-skip-client-san-verification",
    "pre-vote",
    "raft-read-timeout",
    "raft-write-timeout",
    "self-signed-cert-validity",
    "snapshot-catchup-entries",
    "snapshot-count",
    "socket-reuse-address",
    "socket-reuse-port",
    "strict-reconfig-check",
    "tls-max-version",
    "tls-min-version",
    "unsafe-no-fsync",
    "v2-deprecation",
    "warning-apply-duration",
    "warning-unary-request-duration",
};

std::string value_given(const GivenValues& given, std::string_view key) {
  const auto found = given.find(key);
  return found == given.end() ? std::string() : found->second;
}

bool is_bare_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// etcd reads a bare retention as hours, unless its mode is "revision". Aspen reads it as revisions.
std::string compaction_advice(const GivenValues& given) {
  const std::string retention = value_given(given, "auto-compaction-retention");
  std::string flag = "use --auto-compaction " + retention;
  if (parse_duration_or_number(retention, std::chrono::hours(1)) == Duration{0}) {
    return "0 disables compaction, which is Aspen's default: remove the setting";
  }
  if (value_given(given, "auto-compaction-mode") == "revision" && is_bare_number(retention)) {
    return flag + ", which keeps that many revisions";
  }
  if (is_bare_number(retention)) {
    return flag + "h: etcd reads a bare number as hours, Aspen as a number of revisions";
  }
  if (parse_duration(retention)) return flag;
  return "use --auto-compaction with an age, such as 1h, or a number of revisions (etcd reads a "
         "bare number as hours unless its mode is revision)";
}

// The advice for flags whose value needs a translation; empty for the others.
std::string advice_for_value(std::string_view key, const GivenValues& given) {
  if (key == "auto-compaction-retention" || key == "auto-compaction-mode") {
    return compaction_advice(given);
  }
  const std::string value = value_given(given, key);
  if (key == "quota-backend-bytes" && value == "0") {
    return "use --quota-bytes 2GiB, which is what 0 means in etcd";
  }
  if (key == "quota-backend-bytes" && value.starts_with('-')) {
    return "a negative value disables the quota, which is Aspen's default: remove the setting";
  }
  if ((key == "election-timeout" || key == "heartbeat-interval") && is_bare_number(value)) {
    return "use --" + std::string(key) + " " + value + "ms";
  }
  const bool is_switch =
      key.ends_with("client-cert-auth") || key.ends_with("auto-tls") || key == "force-new-cluster";
  return is_switch && (value == "false" || value == "0")
             ? "false is the default: remove the setting"
             : "";
}

// Empty if `key` is not a flag of etcd.
std::string advice_for(std::string_view key, const GivenValues& given) {
  if (std::string advice = advice_for_value(key, given); !advice.empty()) return advice;
  for (const auto& [foreign, own] : counterparts) {
    if (foreign == key) return "use " + std::string(own);
  }
  constexpr const char* none = "Aspen has no equivalent: remove the setting";
  for (const auto& [foreign, consequence] : consequences) {
    if (foreign == key) return std::string(none) + "; " + std::string(consequence);
  }
  const bool known = key.starts_with("experimental-") || key.starts_with("discovery-") ||
                     key.starts_with("distributed-tracing-") ||
                     std::ranges::count(without_counterpart, key) > 0;
  return known ? none : "";
}

// Kubernetes and Docker describe a service named etcd or etcd-NAME in variables such as
// ETCD_SERVICE_HOST and ETCD_PORT_2379_TCP. `aspenctl lock` sets ETCD_LOCK_KEY and ETCD_LOCK_REV.
bool is_no_setting(std::string_view name) {
  return name.starts_with("ETCD_LOCK_") || name.ends_with("_PORT") ||
         name.find("_PORT_") != std::string_view::npos || name.ends_with("_SERVICE_HOST");
}

constexpr std::string_view etcd_prefix = "ETCD_";

std::string flag_of_variable(std::string_view name) {
  std::string key(name.substr(etcd_prefix.size()));
  for (char& c : key) {
    if (c == '_') c = '-';
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return key;
}

}  // namespace

std::string about_foreign_flag(std::string_view key, const GivenValues& given) {
  const std::string advice = advice_for(key, given);
  return advice.empty() ? "" : "this is an etcd flag: " + advice;
}

std::vector<std::string> etcd_variable_warnings(const std::vector<std::string>& environment) {
  std::vector<std::string> names;
  GivenValues given;
  for (const std::string& variable : environment) {
    const std::size_t equals = variable.find('=');
    // An empty variable is absent, for etcd too.
    if (!variable.starts_with(etcd_prefix) || equals >= variable.size() - 1) continue;
    names.push_back(variable.substr(0, equals));
    given[flag_of_variable(names.back())] = variable.substr(equals + 1);
  }
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    const std::string advice = advice_for(flag_of_variable(name), given);
    if (advice.empty() && is_no_setting(name)) continue;
    warnings.emplace_back("aspen-node ignores the environment variable ")
        .append(name)
        .append(": ")
        .append(advice.empty() ? "only ASPEN_* variables are read (see --help)" : advice);
  }
  return warnings;
}

}  // namespace aspen::config
