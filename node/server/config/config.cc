#include "node/server/config/config.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/written_address.h"
#include "node/server/config/config_flags.h"
#include "node/server/config/exposure.h"
#include "node/server/config/foreign_flags.h"

namespace aspen::config {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t mib = 1024 * 1024;
// Below that, not every entry fits with room to spare.
constexpr std::uint64_t segment_bytes_min = 16 * mib;
static_assert(segment_bytes_min >= 4 * limits::log_record_bytes_max);
static_assert(segment_bytes_min >= limits::log_large_record_bytes_max + 4 * mib);
// Only whole segments are given back, and never the one that is written.
constexpr std::uint64_t log_segments_min = 2;
constexpr std::uint64_t log_segments_default = 8;
constexpr std::uint64_t log_keep_bytes_max = std::uint64_t{1} << 40U;
constexpr std::uint64_t snapshot_rate_max = std::uint64_t{1} << 40U;
constexpr std::uint64_t memory_limit_bytes_min = 256 * mib;
// Less would be exceeded by what the store itself has in memory.
constexpr std::uint64_t quota_bytes_min = 16 * mib;

// What is wrong, with the setting, its value and what is accepted.
using Wrong = std::optional<std::string>;

constexpr const char* no_certificate =
    "this port does not use TLS: use http://, or configure a certificate (--client-tls-cert for "
    "the client port, --peer-tls-cert for the peer port; --listen-http never uses TLS)";

// Precondition: the TLS files are set.
Wrong check_addresses(const Settings& settings, NodeConfig& config) {
  struct Address {
    const char* key;
    std::string& into;
    bool tls;
  };
  const Address addresses[] = {
      {"listen-client", config.listen_client, config.client_tls.on()},
      {"listen-peer", config.listen_peer, config.peer_tls.on()},
      {"listen-http", config.listen_http, false},
      {"advertise-client", config.advertise_client, config.client_tls.on()},
      {"advertise-peer", config.advertise_peer, config.peer_tls.on()},
  };
  for (const auto& [key, into, tls] : addresses) {
    const bool optional = std::string_view(key).starts_with("advertise");
    if (optional && settings[key].empty()) continue;
    Result<std::string> address = parse_port_address(settings[key], {tls, no_certificate});
    if (!address) return settings.refuse(key, address.error().what);
    into = *std::move(address);
  }
  return std::nullopt;
}

// Others would be sent to an address that leads nowhere, or to themselves.
std::vector<std::string> doubtful_addresses(const Settings& settings) {
  std::vector<std::string> warnings;
  for (const char* key : {"advertise-client", "advertise-peer"}) {
    const Result<WrittenAddress> address = parse_written_address(settings[key]);
    if (!address || !address->everywhere()) continue;
    warnings.push_back(settings.refuse(key,
                                       "clients and peers cannot connect to a wildcard address: "
                                       "use this node's host name or IP address"));
  }
  return warnings;
}

TlsFiles tls_files(const Settings& settings, const std::string& use) {
  return {settings[use + "-tls-cert"], settings[use + "-tls-key"], settings[use + "-tls-ca"],
          settings[use + "-tls-crl"]};
}

// Half a configuration is never plaintext by accident.
Wrong check_tls(const Settings& settings, NodeConfig& config) {
  config.client_tls = tls_files(settings, "client");
  config.peer_tls = tls_files(settings, "peer");
  const TlsFiles& client = config.client_tls;
  const TlsFiles& peer = config.peer_tls;
  if (client.cert.empty() != client.key.empty() || (!client.ca.empty() && client.cert.empty())) {
    return "--client-tls-cert and --client-tls-key must be set together, and --client-tls-ca "
           "requires both";
  }
  const bool any = !peer.cert.empty() || !peer.key.empty() || !peer.ca.empty();
  if (any && (peer.cert.empty() || peer.key.empty() || peer.ca.empty())) {
    return "--peer-tls-cert, --peer-tls-key and --peer-tls-ca must be set together: peers use "
           "mutual TLS";
  }
  for (const auto& [key, files] : {std::pair("client-tls-crl", &client), {"peer-tls-crl", &peer}}) {
    if (files->crl.empty() || !files->ca.empty()) continue;
    return settings.refuse(key, "a revocation list needs the CA that certificates are checked by");
  }
  return std::nullopt;
}

// etcd has flags with the same names, and reads a bare number as milliseconds.
std::string refuse_raft_time(const Settings& settings, const char* key, const Error& error) {
  const std::string& text = settings[key];
  if (text.empty() || text.find_first_not_of("0123456789") != std::string::npos) {
    return settings.refuse(key, error.what);
  }
  return settings.refuse(key, std::string(error.what) +
                                  "; to match etcd, which assumes milliseconds, write " + text +
                                  "ms");
}

Wrong check_times(const Settings& settings, NodeConfig& config) {
  const Result<Duration> election = parse_duration(settings["election-timeout"]);
  if (!election) return refuse_raft_time(settings, "election-timeout", election.error());
  if (*election < milliseconds(100) || *election > seconds(50)) {
    return settings.refuse("election-timeout",
                           "expected a duration from 100ms to 50s, such as 500ms or 1s");
  }
  config.election_timeout = *election;
  const Result<Duration> hang = parse_duration(settings["hang-after"]);
  if (!hang) return settings.refuse("hang-after", hang.error().what);
  if (*hang < std::chrono::seconds(1) || *hang > std::chrono::hours(24)) {
    return settings.refuse("hang-after", "expected a duration from 1s to 24h, such as 1m");
  }
  config.hang_after = *hang;
  const Result<Duration> progress = parse_duration(settings["watch-progress-interval"]);
  if (!progress) return settings.refuse("watch-progress-interval", progress.error().what);
  if (*progress < milliseconds(100) || *progress > std::chrono::hours(24)) {
    return settings.refuse("watch-progress-interval",
                           "expected a duration from 100ms to 24h, such as 5s");
  }
  config.watch_progress_interval = *progress;
  config.heartbeat_interval = *election / 10;
  if (settings["heartbeat-interval"].empty()) return std::nullopt;
  const Result<Duration> heartbeat = parse_duration(settings["heartbeat-interval"]);
  if (!heartbeat) return refuse_raft_time(settings, "heartbeat-interval", heartbeat.error());
  if (*heartbeat < milliseconds(10) || *heartbeat * 3 > *election) {
    return settings.refuse("heartbeat-interval",
                           "expected a duration from 10ms to a third of the election timeout");
  }
  config.heartbeat_interval = *heartbeat;
  return std::nullopt;
}

struct SizeRange {
  std::uint64_t min = 0;
  std::uint64_t max = 0;
  std::string expected;
};

// An empty value leaves `into` as it is.
Wrong check_size(const Settings& settings, const char* key, const SizeRange& range,
                 std::uint64_t& into) {
  if (settings[key].empty()) return std::nullopt;
  const Result<std::uint64_t> size = parse_size(settings[key]);
  if (!size) return settings.refuse(key, size.error().what);
  if (*size < range.min || *size > range.max) return settings.refuse(key, range.expected);
  into = *size;
  return std::nullopt;
}

Wrong check_sizes(const Settings& settings, NodeConfig& config) {
  const SizeRange segment{segment_bytes_min, limits::log_segment_bytes_max,
                          "expected a size from 16MiB to 256MiB, such as 64MiB"};
  if (auto wrong = check_size(settings, "segment-bytes", segment, config.segment_bytes)) {
    return wrong;
  }
  config.segments_grow = settings["segment-bytes"].empty();
  config.log_keep_bytes = log_segments_default * config.segment_bytes;
  const std::uint64_t kept_min = log_segments_min * config.segment_bytes;
  const SizeRange kept{kept_min, log_keep_bytes_max,
                       "expected a size from two segments (" + std::to_string(kept_min) +
                           ") to 1024GiB, such as 2GiB"};
  if (auto wrong = check_size(settings, "log-keep-bytes", kept, config.log_keep_bytes)) {
    return wrong;
  }
  const SizeRange rate{mib, snapshot_rate_max,
                       "expected bytes per second from 1MiB to 1024GiB, such as 64MiB"};
  if (auto wrong = check_size(settings, "snapshot-rate", rate, config.snapshot_bytes_per_second)) {
    return wrong;
  }
  const SizeRange quota{quota_bytes_min, UINT64_MAX, "expected a size of at least 16MiB"};
  if (auto wrong = check_size(settings, "quota-bytes", quota, config.quota_bytes)) return wrong;
  const SizeRange memory{memory_limit_bytes_min, UINT64_MAX, "expected a size of at least 256MiB"};
  return check_size(settings, "memory-limit", memory, config.memory_limit_bytes);
}

Wrong check_request_limits(const Settings& settings, NodeConfig& config) {
  std::uint64_t bytes = config.request_bytes_max;
  std::uint64_t operations = config.txn_operations_max;
  const SizeRange size{1, limits::request_bytes_ceiling, "expected a size of at most 10MiB"};
  if (auto wrong = check_size(settings, "max-request-bytes", size, bytes)) return wrong;
  const SizeRange count{1, limits::txn_operations_ceiling, "expected a number from 1 to 65536"};
  if (auto wrong = check_size(settings, "max-txn-ops", count, operations)) return wrong;
  config.request_bytes_max = bytes;
  config.txn_operations_max = operations;
  return std::nullopt;
}

// Precondition: the addresses are checked.
Wrong check_initial_cluster(const Settings& settings, NodeConfig& config) {
  InitialCluster& initial = config.initial_cluster;
  const std::string& state = settings["initial-cluster-state"];
  if (state != "new" && state != "existing") {
    return settings.refuse("initial-cluster-state", "expected new or existing");
  }
  initial.existing = state == "existing";
  initial.token = settings["initial-cluster-token"];
  if (settings["initial-cluster"].empty()) return std::nullopt;
  Result<std::vector<InitialMember>> members = parse_initial_cluster(settings["initial-cluster"]);
  if (!members) return settings.refuse("initial-cluster", members.error().what);
  initial.members = std::move(*members);
  const auto own = std::ranges::find(initial.members, config.name, &InitialMember::name);
  if (own == initial.members.end() || !config.advertise_client.empty()) return std::nullopt;
  Result<WrittenAddress> client = parse_written_address(config.listen_client);
  const Result<WrittenAddress> peer = parse_written_address(own->peer_address);
  ASPEN_ASSERT(client.has_value() && peer.has_value());
  if (client->everywhere()) client->host = peer->host;
  config.advertise_client = client->text();
  return std::nullopt;
}

// Without a name and a data directory the node is a cluster of one.
bool offer_standalone(Settings& settings) {
  if (!settings["name"].empty() || !settings["data-dir"].empty()) return false;
  if (!settings["initial-cluster"].empty()) return false;
  settings.offer("name", {"default", "--name"});
  settings.offer("data-dir", {"default.aspen", "--data-dir"});
  Result<WrittenAddress> peer = parse_written_address(settings["listen-peer"]);
  if (!peer) return false;
  if (peer->everywhere()) peer->host = "127.0.0.1";
  const std::string& advertised = settings["advertise-peer"];
  settings.offer("initial-cluster",
                 {"default=" + (advertised.empty() ? peer->text() : advertised), "--listen-peer"});
  return true;
}

// A bare number counts revisions; anything else is an age.
Wrong check_history(const Settings& settings, NodeConfig& config) {
  constexpr const char* key = "auto-compaction";
  constexpr const char* expected =
      "expected an age from 1s to 10000h, such as 1h, or a number of revisions, such as 10000";
  const std::string& text = settings[key];
  if (text.empty()) return std::nullopt;
  if (text.find_first_not_of("0123456789") == std::string::npos) {
    const Result<std::uint64_t> count = parse_size(text);
    if (!count || *count == 0 || *count > INT64_MAX / 2) return settings.refuse(key, expected);
    config.history_revisions = static_cast<std::int64_t>(*count);
    return std::nullopt;
  }
  const Result<Duration> age = parse_duration(text);
  if (!age) return settings.refuse(key, expected);
  if (*age < seconds(1) || *age > std::chrono::hours(10'000)) return settings.refuse(key, expected);
  config.history_age = *age;
  return std::nullopt;
}

Wrong check_keepalive(const Settings& settings, NodeConfig& config) {
  constexpr Duration longest = std::chrono::hours(24 * 365);  // so that no deadline overflows
  Duration interval{};
  Duration timeout{};
  for (const auto& [key, into] : {std::pair("grpc-keepalive-min-time", &config.keepalive_min_time),
                                  {"grpc-keepalive-interval", &interval},
                                  {"grpc-keepalive-timeout", &timeout}}) {
    const Result<Duration> time = parse_duration(settings[key] == "0" ? "0s" : settings[key]);
    if (!time) return settings.refuse(key, time.error().what);
    *into = std::min(*time, longest);
  }
  // As in etcd, 0 for either leaves the defaults of both, and pings are at least a second apart.
  if (interval == Duration::zero() || timeout == Duration::zero()) return std::nullopt;
  config.keepalive_interval = std::max<Duration>(interval, std::chrono::seconds(1));
  config.keepalive_timeout = timeout;
  return std::nullopt;
}

Wrong check_log(const Settings& settings, NodeConfig& config) {
  const std::string format = lower_case(settings["log-format"]);
  if (format != "text" && format != "json") {
    return settings.refuse("log-format", "expected text or json");
  }
  config.log_format = format == "json" ? LogFormat::json : LogFormat::text;
  config.log_level = lower_case(settings["log-level"]);
  for (const char* level : {"debug", "info", "warn", "error"}) {
    if (config.log_level == level) return std::nullopt;
  }
  return settings.refuse("log-level", "expected debug, info, warn or error");
}

Wrong check_peer_transport(const Settings& settings, NodeConfig& config) {
  const std::string transport = lower_case(settings["peer-transport"]);
  if (transport == "quic") {
    config.peer_transport = PeerTransport::quic;
  } else if (transport == "quic-or-tcp") {
    config.peer_transport = PeerTransport::quic_or_tcp;
  } else if (transport != "tcp") {
    return settings.refuse("peer-transport", "expected tcp, quic or quic-or-tcp");
  }
  return std::nullopt;
}

Wrong check(const Settings& settings, NodeConfig& config) {
  config.name = settings["name"];
  config.data_dir = settings["data-dir"];
  config.wal_dir = settings["wal-dir"];
  config.peer_secret_file = settings["peer-secret-file"];
  if (!settings["control-dir"].empty()) config.control_dir = settings["control-dir"];
  if (config.name.empty()) return "--name: expected the name of this member, such as n1";
  if (!valid_name(config.name)) {
    return "--name: expected at most 255 bytes of UTF-8 without control characters";
  }
  if (config.data_dir.empty()) return "--data-dir: expected a directory, such as /var/lib/aspen";
  const std::string reflection = lower_case(settings[reflection_key]);
  if (reflection != "true" && reflection != "false") {
    return settings.refuse(reflection_key, platform::switch_values);
  }
  config.grpc_reflection = reflection == "true";
  if (auto wrong = check_tls(settings, config)) return wrong;
  if (auto wrong = read_auth_settings(settings, config.auth)) return wrong;
  if (auto wrong = check_peer_transport(settings, config)) return wrong;
  if (auto wrong = check_addresses(settings, config)) return wrong;
  if (auto wrong = check_initial_cluster(settings, config)) return wrong;
  if (auto wrong = check_request_limits(settings, config)) return wrong;
  if (auto wrong = check_times(settings, config)) return wrong;
  if (auto wrong = check_sizes(settings, config)) return wrong;
  if (auto wrong = check_history(settings, config)) return wrong;
  if (auto wrong = check_keepalive(settings, config)) return wrong;
  if (auto wrong = read_diagnostics_settings(settings, config.diagnostics)) return wrong;
  config.shown_settings = shown_settings(settings);
  return check_log(settings, config);
}

CommandLine usage_error(const std::string& text) {
  return CommandLine{std::nullopt, "aspen-node: " + text + "\n", {}, 2};
}

}  // namespace

tl::expected<NodeConfig, std::string> config_of(const Settings& settings) {
  NodeConfig config;
  if (auto wrong = check(settings, config)) return tl::unexpected(*wrong);
  return config;
}

CommandLine parse_command_line(const std::vector<std::string>& arguments,
                               const std::vector<std::string>& environment) {
  Settings settings(node_program);
  const auto told = settings.read_command_line(arguments);
  if (!told) return usage_error(told.error());
  if (!told->empty()) return CommandLine{std::nullopt, *told, {}, 0};
  if (auto wrong = empty_safeguard(settings)) return usage_error(*wrong);
  if (auto wrong = mistyped_safeguard(environment)) return usage_error(*wrong);
  std::vector<std::string> warnings = settings.read_environment(environment);
  if (!settings["config"].empty()) {
    auto warned = read_config_file(settings["config"], settings);
    if (!warned) return usage_error(warned.error());
    warnings.insert(warnings.end(), warned->begin(), warned->end());
  }
  if (auto wrong = misnamed_safeguard(environment, settings)) return usage_error(*wrong);
  offer_listen_host(settings);
  NodeConfig config;
  const std::vector<std::string> ignored = etcd_variable_warnings(environment);
  // Somebody who configures it like etcd does not want a node with the defaults.
  if (ignored.empty()) config.initial_cluster.implied = offer_standalone(settings);
  Wrong wrong = ignored_protection(environment, settings);
  if (!wrong) wrong = check(settings, config);
  if (wrong) {
    // A user who has set ETCD_NAME needs to learn why the name is missing.
    for (const std::string& warning : ignored) wrong->append("\n").append(warning);
    return usage_error(*wrong);
  }
  if (auto exposed = check_exposure(settings, config)) return usage_error(*exposed);
  warnings.insert(warnings.end(), ignored.begin(), ignored.end());
  const std::vector<std::string> doubts = doubtful_addresses(settings);
  warnings.insert(warnings.end(), doubts.begin(), doubts.end());
  return CommandLine{config, "", warnings, 0};
}

}  // namespace aspen::config
