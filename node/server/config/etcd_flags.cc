#include "node/server/config/etcd_flags.h"

#include <algorithm>

namespace aspen::config {

namespace {

using enum FlagType;
using enum Treatment;

constexpr std::string_view no_bbolt = "Aspen stores its data in RocksDB, not bbolt";
constexpr std::string_view log_by_size = "Aspen keeps its Raft log by size (ASPEN_LOG_KEEP_BYTES)";
constexpr std::string_view own_compaction = "Aspen paces compaction itself";
constexpr std::string_view own_checks = "Aspen compares the members' data on its own schedule";
constexpr std::string_view lease_time = "Aspen always replicates the remaining time of leases";
constexpr std::string_view own_elections = "Aspen always uses pre-vote and times elections itself";
constexpr std::string_view own_timeouts = "Aspen has its own timeouts and limits for connections";
constexpr std::string_view socket_options = "Aspen always sets SO_REUSEADDR and never SO_REUSEPORT";
constexpr std::string_view no_gateway_tls =
    "Aspen's JSON gateway makes no TLS connection of its own";
constexpr std::string_view one_metrics = "Aspen has one set of metrics and no pprof endpoint";
constexpr std::string_view one_logger = "Aspen has one logger and does not rotate files";
constexpr std::string_view of_discovery = "It only applies to discovery";
constexpr std::string_view of_proxy = "It only applies to the v2 proxy";
constexpr std::string_view no_discovery =
    "Aspen has no discovery: to form a new cluster, list its members in --initial-cluster";
constexpr std::string_view obsolete = "etcd ignores it too";

constexpr Flag flag_table[] = {
    {"name", text, "default", honoured, "Name of this member; it may change at a restart",
     "--name"},
    {"data-dir", text, "", honoured,
     "Data directory, by default NAME.etcd; Aspen's files are in member/aspen/ below it",
     "--data-dir, with a new directory; 'aspenctl snapshot restore' converts etcd's data"},
    {"wal-dir", text, "", honoured,
     "Directory for the Raft log; etcd's WAL is read there for the conversion", "--wal-dir"},
    {"config-file", text, "", honoured,
     "YAML file; with it, other flags and ETCD_* variables are ignored",
     "--config, which takes Aspen's keys in TOML, not etcd's YAML"},
    {"listen-client-urls", text, "http://localhost:2379", honoured,
     "http, https, unix and unixs URLs; one address may have both http and https",
     "--listen-client, which takes one address"},
    {"listen-client-http-urls", text, "", honoured,
     "Further client URLs; each serves both gRPC and HTTP",
     "--listen-client, which serves both gRPC and HTTP"},
    {"listen-peer-urls", text, "http://localhost:2380", honoured,
     "With an advertised https URL, all of them use TLS; unix sockets are left out",
     "--listen-peer, which takes one address"},
    {"listen-metrics-urls", text, "", honoured,
     "Metrics and health checks; https uses the client port's certificates",
     "--listen-http, which takes one address and serves no TLS"},
    {"advertise-client-urls", text, "http://localhost:2379", honoured,
     "Published in the member list, except for socket paths",
     "--advertise-client, which takes one address"},
    {"initial-advertise-peer-urls", text, "http://localhost:2380", honoured,
     "The first http or https URL is the member's peer URL",
     "--advertise-peer, which takes one address"},
    {"initial-cluster", text, "", honoured,
     "By default this member alone; all listed members must run to form the cluster",
     "--initial-cluster"},
    {"initial-cluster-state", text, "new", honoured, "new, or existing after a member add",
     "--initial-cluster-state"},
    {"initial-cluster-token", text, "etcd-cluster", honoured,
     "Only members with the same token form a cluster", "--initial-cluster-token"},
    {"force-new-cluster", boolean, "false", honoured, "Makes this member a cluster of one",
     "'aspenctl recover', which keeps the data of this member"},
    {"heartbeat-interval", number, "100", honoured,
     "Milliseconds, from 10 to a third of the election timeout",
     "--heartbeat-interval, with the unit ms"},
    {"election-timeout", number, "1000", honoured, "Milliseconds, from 100 to 50000",
     "--election-timeout, with the unit ms"},
    {"quota-backend-bytes", number, "0", honoured, "0 is 2 GiB; a negative value is no quota",
     "--quota-bytes"},
    {"max-request-bytes", number, "1572864", honoured, "Up to 10 MiB", "--max-request-bytes"},
    {"max-txn-ops", number, "128", honoured, "Up to 65536", "--max-txn-ops"},
    {"auto-compaction-mode", text, "periodic", honoured, "periodic or revision"},
    {"auto-compaction-retention", text, "0", honoured,
     "Hours or a duration, or a number of revisions; more than 10000h keeps all history"},
    {"grpc-keepalive-min-time", duration, "5s", honoured,
     "Minimum ping interval of plaintext clients; 0 means no limit", "--grpc-keepalive-min-time"},
    {"grpc-keepalive-interval", duration, "2h", honoured, "Silence after which a client is pinged",
     "--grpc-keepalive-interval"},
    {"grpc-keepalive-timeout", duration, "20s", honoured, "Time for a client to answer that ping",
     "--grpc-keepalive-timeout"},
    {"watch-progress-notify-interval", duration, "10m", honoured, "From 100ms to 24h",
     "--watch-progress-interval"},
    {"warning-unary-request-duration", duration, "300ms", honoured,
     "Requests that take longer are logged", "--slow-request-threshold"},
    {"warning-apply-duration", duration, "100ms", honoured,
     "Requests that take longer to apply or read are logged", "--slow-apply-threshold"},
    {"enable-distributed-tracing", boolean, "false", honoured, "Exports spans by OTLP over gRPC",
     "--tracing-endpoint"},
    {"distributed-tracing-address", text, "localhost:4317", honoured, "Address of the collector",
     "--tracing-endpoint"},
    {"distributed-tracing-service-name", text, "etcd", honoured, "service.name of the spans",
     "--tracing-service-name"},
    {"distributed-tracing-instance-id", text, "", honoured,
     "service.instance.id of the spans, by default the member's name", "--tracing-instance-id"},
    {"distributed-tracing-sampling-rate", number, "0", honoured,
     "Traces per million requests that bring no trace context", "--tracing-sampling-rate"},
    {"cert-file", text, "", honoured, "Certificate of the client port; reloaded when it changes",
     "--client-tls-cert"},
    {"key-file", text, "", honoured, "Its private key", "--client-tls-key"},
    {"trusted-ca-file", text, "", honoured, "Clients need a certificate from this CA",
     "--client-tls-ca"},
    {"client-cert-auth", boolean, "false", honoured,
     "The CN of a client certificate is its user; without --trusted-ca-file, the system's CAs are "
     "trusted",
     "--client-tls-ca, which makes client certificates mandatory"},
    {"client-crl-file", text, "", honoured, "Revoked client certificates", "--client-tls-crl"},
    {"client-cert-allowed-hostname", text, "", honoured,
     "A client certificate needs one of these SANs", "",
     "Aspen accepts every client certificate issued by a CA in --client-tls-ca"},
    {"auto-tls", boolean, "false", honoured, "Self-signed certificate for the client port", "",
     "the client port serves plaintext unless --client-tls-cert is set"},
    {"peer-cert-file", text, "", honoured, "Certificate for peer traffic", "--peer-tls-cert"},
    {"peer-key-file", text, "", honoured, "Its private key", "--peer-tls-key"},
    {"peer-client-cert-file", text, "", honoured,
     "Certificate for dialling peers, by default --peer-cert-file"},
    {"peer-client-key-file", text, "", honoured, "Its private key"},
    {"peer-trusted-ca-file", text, "", honoured, "By default the system's CAs", "--peer-tls-ca"},
    {"peer-client-cert-auth", boolean, "false", honoured, "Peer TLS is always mutual",
     "--peer-tls-ca"},
    {"peer-crl-file", text, "", honoured, "Revoked peer certificates", "--peer-tls-crl"},
    {"peer-cert-allowed-cn", text, "", honoured, "A peer certificate needs one of these CNs", "",
     "a SAN of each peer certificate must match the peer's host or member name"},
    {"peer-cert-allowed-hostname", text, "", honoured, "A peer certificate needs one of these SANs",
     "", "a SAN of each peer certificate must match the peer's host or member name"},
    {"peer-skip-client-san-verification", boolean, "false", honoured,
     "The certificate of a peer that dials needs no matching SAN"},
    {"peer-auto-tls", boolean, "false", honoured,
     "Self-signed peer certificate: encryption without authentication", "",
     "peer traffic is plaintext unless --peer-tls-cert or --peer-transport quic is set"},
    {"self-signed-cert-validity", number, "1", honoured, "Years"},
    {"cipher-suites", text, "", honoured, "For TLS 1.2 on the client port; peers use TLS 1.3"},
    {"tls-min-version", text, "TLS1.2", honoured, "TLS1.2 or TLS1.3"},
    {"tls-max-version", text, "", honoured, "TLS1.2 or TLS1.3, for the client port"},
    {"enable-grpc-gateway", boolean, "true", honoured, "The JSON gateway at /v3/"},
    {"host-whitelist", text, "*", honoured,
     "An HTTP request without TLS that names another host gets status 421"},
    {"auth-token", text, "simple", honoured,
     "simple or jwt; Aspen's tokens are valid on every member with either"},
    {"auth-token-ttl", number, "300", honoured, "Seconds, up to a year; 0 is 300",
     "--auth-token-ttl, with the unit s"},
    {"bcrypt-cost", number, "10", honoured, "From 4 to 31, otherwise 10", "--bcrypt-cost"},
    {"log-level", text, "info", honoured, "debug, info, warn, error, panic or fatal",
     "--log-level"},
    {"debug", boolean, "false", honoured, "Like --log-level=debug", "--log-level debug"},
    {"log-format", text, "json", honoured, "json or console",
     "--log-format, which takes json, or text for etcd's console"},
    {"log-outputs", text, "default", honoured,
     "stderr, stdout or a file; only the first target is used"},
    {"log-output", text, "", honoured, "The former name of --log-outputs"},

    {"backend-batch-interval", duration, "", ignored, no_bbolt},
    {"backend-batch-limit", number, "", ignored, no_bbolt},
    {"backend-bbolt-freelist-type", text, "", ignored, no_bbolt},
    {"bootstrap-defrag-threshold-megabytes", number, "", ignored, no_bbolt},
    {"memory-mlock", boolean, "", ignored, no_bbolt},
    {"stop-grpc-service-on-defrag", boolean, "", ignored, no_bbolt},
    {"txn-mode-write-with-shared-buffer", boolean, "", ignored, no_bbolt},
    {"snapshot-count", number, "", ignored, log_by_size},
    {"snapshot-catchup-entries", number, "", ignored, log_by_size},
    {"max-snapshots", number, "", ignored, log_by_size},
    {"max-wals", number, "", ignored, log_by_size},
    {"compaction-batch-limit", number, "", ignored, own_compaction},
    {"compaction-sleep-interval", duration, "", ignored, own_compaction},
    {"initial-corrupt-check", boolean, "", ignored, own_checks},
    {"corrupt-check-time", duration, "", ignored, own_checks},
    {"compact-hash-check-enabled", boolean, "", ignored, own_checks},
    {"compact-hash-check-time", duration, "", ignored, own_checks},
    {"enable-lease-checkpoint", boolean, "", ignored, lease_time},
    {"enable-lease-checkpoint-persist", boolean, "", ignored, lease_time},
    {"pre-vote", boolean, "", ignored, own_elections},
    {"initial-election-tick-advance", boolean, "", ignored, own_elections},
    {"strict-reconfig-check", boolean, "", ignored,
     "Aspen always refuses membership changes that would lose the quorum"},
    {"max-learners", number, "", ignored, "Aspen allows up to 64 members, learners included"},
    {"max-concurrent-streams", number, "", ignored, own_timeouts},
    {"raft-read-timeout", duration, "", ignored, own_timeouts},
    {"raft-write-timeout", duration, "", ignored, own_timeouts},
    {"wait-cluster-ready-timeout", duration, "", ignored, own_timeouts},
    {"socket-reuse-address", boolean, "", ignored, socket_options},
    {"socket-reuse-port", boolean, "", ignored, socket_options},
    {"client-cert-file", text, "", ignored, no_gateway_tls},
    {"client-key-file", text, "", ignored, no_gateway_tls},
    {"feature-gates", text, "", ignored, "Aspen has no feature gates"},
    {"unsafe-no-fsync", boolean, "", ignored, "Aspen always syncs its log"},
    {"v2-deprecation", text, "", ignored, "Aspen has no v2 store"},
    {"downgrade-check-time", duration, "", ignored, "Aspen has no downgrade protocol"},
    {"metrics", text, "", ignored, one_metrics},
    {"enable-pprof", boolean, "", ignored, one_metrics},
    {"logger", text, "", ignored, one_logger, "--log-format json"},
    {"log-package-levels", text, "", ignored, one_logger},
    {"enable-log-rotation", boolean, "", ignored, one_logger},
    {"log-rotation-config-json", text, "", ignored, one_logger},
    {"discovery-fallback", text, "", ignored, of_discovery},
    {"discovery-proxy", text, "", ignored, of_discovery},
    {"discovery-srv-name", text, "", ignored, of_discovery},
    {"discovery-dial-timeout", duration, "", ignored, of_discovery},
    {"discovery-request-timeout", duration, "", ignored, of_discovery},
    {"discovery-keepalive-time", duration, "", ignored, of_discovery},
    {"discovery-keepalive-timeout", duration, "", ignored, of_discovery},
    {"discovery-insecure-transport", boolean, "", ignored, of_discovery},
    {"discovery-insecure-skip-tls-verify", boolean, "", ignored, of_discovery},
    {"discovery-cert", text, "", ignored, of_discovery},
    {"discovery-key", text, "", ignored, of_discovery},
    {"discovery-cacert", text, "", ignored, of_discovery},
    {"discovery-user", text, "", ignored, of_discovery},
    {"discovery-password", text, "", ignored, of_discovery},
    {"proxy-failure-wait", number, "", ignored, of_proxy},
    {"proxy-refresh-interval", number, "", ignored, of_proxy},
    {"proxy-dial-timeout", number, "", ignored, of_proxy},
    {"proxy-write-timeout", number, "", ignored, of_proxy},
    {"proxy-read-timeout", number, "", ignored, of_proxy},
    {"enable-v2", boolean, "", ignored, "Aspen serves only the v3 API"},
    {"enable-v2v3", text, "", ignored, "Aspen serves only the v3 API"},
    {"cors", text, "", ignored, "Aspen's JSON gateway rejects browser requests from every origin"},
    {"next-cluster-version-compatible", boolean, "", ignored, "Aspen has no downgrade protocol"},
    {"cluster-active-size", boolean, "", ignored, obsolete},
    {"cluster-remove-delay", boolean, "", ignored, obsolete},
    {"cluster-sync-interval", boolean, "", ignored, obsolete},
    {"config", boolean, "", ignored, obsolete},
    {"force", boolean, "", ignored, obsolete},
    {"max-result-buffer", boolean, "", ignored, obsolete},
    {"max-retry-attempts", boolean, "", ignored, obsolete},
    {"peer-heartbeat-interval", boolean, "", ignored, obsolete, "--heartbeat-interval"},
    {"peer-election-timeout", boolean, "", ignored, obsolete, "--election-timeout"},
    {"retry-interval", boolean, "", ignored, obsolete},
    {"snapshot", boolean, "", ignored, obsolete},
    {"v", boolean, "", ignored, obsolete},
    {"vv", boolean, "", ignored, obsolete},
    {"test.coverprofile", boolean, "", ignored, obsolete},
    {"test.outputdir", boolean, "", ignored, obsolete},

    {"discovery", text, "", refused, no_discovery},
    {"discovery-srv", text, "", refused, no_discovery},
    {"discovery-token", text, "", refused, no_discovery},
    {"discovery-endpoints", text, "", refused, no_discovery},
    {"proxy", text, "off", refused, "Aspen has no v2 proxy"},
};

struct HelpSection {
  Treatment treatment;
  const char* title;
  const char* explanation;
};
constexpr HelpSection help_sections[] = {
    {honoured, "Honoured",
     "These work as in etcd. A value that only etcd allows becomes the nearest limit, with a "
     "warning."},
    {ignored, "Ignored", "These are accepted with one log line, as they mean nothing to Aspen."},
    {refused, "Refused",
     "Discovery stops only a member that would form a new cluster, with exit status 2.\n"
     "A member that has data, or that joins a running cluster, logs a warning. As in etcd 3.7,\n"
     "--discovery and --proxy are ignored in variables and in the YAML file."}};

}  // namespace

std::span<const Flag> all_flags() {
  return flag_table;
}

const Flag* find_flag(std::string_view name) {
  constexpr std::string_view prefix = "experimental-";
  if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  const auto* found = std::ranges::find(flag_table, name, &Flag::name);
  return found == std::end(flag_table) ? nullptr : found;
}

std::string help_text() {
  std::string page =
      "Usage: aspen-etcd [--check] [FLAG... | --config-file FILE] | --version\n\n"
      "Runs an Aspen node with etcd's flags, ETCD_* variables or configuration file, also on "
      "etcd's\n"
      "data directory. ASPEN_* variables set what only Aspen has (see aspen-node --help).\n\n"
      "--check tries the flags, certificates and data directory, also while etcd runs. It says\n"
      "what a start would do, and changes nothing.\n";
  for (const HelpSection& section : help_sections) {
    page.append("\n").append(section.title).append(". ").append(section.explanation).append("\n");
    for (const Flag& flag : flag_table) {
      if (flag.treatment != section.treatment) continue;
      page.append("  --").append(flag.name).append(" '").append(flag.fallback).append("'\n    ");
      page.append(flag.note).append("\n");
    }
  }
  return page;
}

std::string help_markdown() {
  std::string page =
      "# etcd flags\n\n"
      "What [`aspen-etcd`](aspen-etcd.md) does with each flag of etcd 3.4 to 3.7. A flag may have "
      "the prefix\n"
      "`experimental-`. `aspen-etcd --help-markdown` generates this page.\n";
  for (const HelpSection& section : help_sections) {
    page.append("\n## ").append(section.title).append("\n\n").append(section.explanation);
    page.append("\n\n| Flag | Default | Notes |\n|---|---|---|\n");
    for (const Flag& flag : flag_table) {
      if (flag.treatment != section.treatment) continue;
      page.append("| `--").append(flag.name).append("` | ");
      if (!flag.fallback.empty()) page.append("`").append(flag.fallback).append("` ");
      page.append("| ").append(flag.note).append(" |\n");
    }
  }
  return page;
}

}  // namespace aspen::config
