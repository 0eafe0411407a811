#include "node/server/config/config_flags.h"

#include <utility>

#include "node/platform/posix/written_file.h"
#include "node/server/config/config_file.h"
#include "node/server/config/foreign_flags.h"
#include "node/version.h"

namespace aspen::config {

namespace {

constexpr std::size_t config_file_bytes_max = 1024 * 1024;

constexpr platform::Flag flags[] = {
    {"name", "NAME", "Name of this member in the cluster", ""},
    {"data-dir", "DIR", "Path to the data directory", ""},
    {"listen-host", "HOST", "Replaces 127.0.0.1 in the next three defaults; * is all addresses",
     ""},
    {"listen-client", "HOST:PORT", "Address to listen on for client traffic", "127.0.0.1:2379"},
    {"listen-peer", "HOST:PORT", "Address to listen on for peer traffic", "127.0.0.1:2380"},
    {"listen-http", "HOST:PORT", "Address to listen on for metrics and health checks",
     "127.0.0.1:2381"},
    {"advertise-client", "HOST:PORT", "Client address to publish in the member list", ""},
    {"advertise-peer", "HOST:PORT", "Peer address; the node warns if the member list differs", ""},
    {"initial-cluster", "NAME=HOST:PORT,...", "Form a cluster of these members and peer addresses",
     ""},
    {"initial-cluster-state", "new|existing",
     "existing never forms a cluster: it waits to be added", "new"},
    {"initial-cluster-token", "TEXT", "Only members with the same token form a cluster", ""},
    {"wal-dir", "DIR", "Directory for the Raft log (default: log/ in --data-dir)", ""},
    {"control-dir", "DIR", "Directory of the control socket (default: --data-dir)", ""},
    {"peer-transport", "NAME", "tcp or quic; quic-or-tcp for a rolling change between them", "tcp"},
    {"peer-secret-file", "FILE", "Shared secret that authenticates peers", ""},
    {"insecure-peers", nullptr,
     "Allow a peer port beyond loopback without a secret or certificates", "false"},
    {"client-tls-cert", "FILE", "Server certificate for the client port", ""},
    {"client-tls-key", "FILE", "Unencrypted private key for --client-tls-cert", ""},
    {"client-tls-ca", "FILE", "CA bundle; if set, clients must present a certificate", ""},
    {"client-tls-crl", "FILE", "Revocation list for client certificates", ""},
    {"client-certificate", "required|optional",
     "optional also admits clients that log in without one", "required"},
    {"peer-tls-cert", "FILE", "Peer certificate; a SAN must match the peer host or --name", ""},
    {"peer-tls-key", "FILE", "Unencrypted private key for --peer-tls-cert", ""},
    {"peer-tls-ca", "FILE", "CA bundle that verifies peer certificates", ""},
    {"peer-tls-crl", "FILE", "Revocation list for peer certificates", ""},
    {"root-common-name", "NAME", "Client certificate CN that always has the root role", ""},
    {"auth-token-ttl", "TIME", "How long an unused token from a password login stays valid", "1h"},
    {"bcrypt-cost", "NUMBER", "Cost of new password hashes", "10"},
    {"oidc-issuer", "URL|kubernetes", "Accept bearer tokens from this OpenID Connect issuer", ""},
    {"oidc-audience", "NAME", "Audience that bearer tokens must have", ""},
    {"oidc-jwks", "URL|FILE", "The issuer's keys (default: from OIDC discovery)", ""},
    {"oidc-ca", "FILE", "CA bundle that verifies the issuer (default: the system's)", ""},
    {"oidc-user-claim", "CLAIM", "Claim that names the user, who is then oidc:VALUE", "sub"},
    {"oidc-roles", "RULES", "Roles by claims: CLAIM=VALUE:ROLE, separated by commas", ""},
    {"audit-log", "FILE", "Append audit records to this file as JSON lines; - is stdout", ""},
    {"audit-level", "admin|writes|reads", "What to audit besides logins and refusals", "admin"},
    {"election-timeout", "TIME", "Minimum time without a leader before an election starts", "1s"},
    {"heartbeat-interval", "TIME", "Leader heartbeat interval (default: election timeout / 10)",
     ""},
    {"hang-after", "TIME", "Exit with status 5 if disk I/O or a handler blocks this long", "1m"},
    {"memory-limit", "SIZE", "Memory limit (default: the cgroup limit, or half of the RAM)", ""},
    {"quota-bytes", "SIZE", "Storage quota (default: limited only by the disk)", ""},
    {"max-request-bytes", "SIZE", "Largest request, up to 10MiB", "1536KiB"},
    {"max-txn-ops", "NUMBER", "Most operations in a transaction, up to 65536", "128"},
    {"auto-compaction", "TIME|COUNT",
     "History to retain, such as 1h or 10000 revisions (default: all)", ""},
    {"watch-progress-interval", "TIME", "Interval of progress notifications on idle watches",
     "10m"},
    {"grpc-keepalive-min-time", "TIME", "Minimum ping interval of plaintext clients", "5s"},
    {"grpc-keepalive-interval", "TIME", "Ping a client after this much silence", "2h"},
    {"grpc-keepalive-timeout", "TIME", "Disconnect a client that ignores a ping this long", "20s"},
    {"segment-bytes", "SIZE", "Size of a Raft log segment file (default: 8MiB to 64MiB)", ""},
    {"log-keep-bytes", "SIZE", "Raft log kept for slow followers (default: 8 full-size segments)",
     ""},
    {"snapshot-rate", "SIZE", "Bytes per second for sending snapshots to other members", "64MiB"},
    {"log-format", "text|json", "Format of the log on stderr", "text"},
    {"log-level", "LEVEL", "Log level: debug, info, warn or error", "info"},
    {"slow-request-threshold", "TIME", "Log requests that take longer; 0 turns this off", "300ms"},
    {"slow-apply-threshold", "TIME", "Also log those that take longer to apply or read", "100ms"},
    {"log-keys", "full|prefix|none", "What slow requests and traces show of keys", "full"},
    {"prefix-depth", "NUMBER", "Levels of a key that form its prefix in statistics", "2"},
    {"prefix-metrics", "NUMBER", "Export metrics of this many large and busy prefixes", "0"},
    {"tracing-endpoint", "HOST:PORT", "Export traces to this OTLP/gRPC collector", ""},
    {"tracing-sampling-rate", "NUMBER", "Traces per million requests without a trace context", "0"},
    {"tracing-service-name", "NAME", "service.name of the spans", "aspen"},
    {"tracing-instance-id", "NAME", "service.instance.id of the spans (default: --name)", ""},
    {"config", "FILE", "TOML configuration file; its keys are the flag names", ""},
    {reflection_key, nullptr, "Enable gRPC server reflection", "false"},
};

}  // namespace

constinit const platform::Program node_program{
    .name = "aspen-node",
    .version = version,
    .summary = "Runs one node of an Aspen cluster, a key-value store with the etcd v3 API.",
    .footer =
        "Without --name and --data-dir, the node is a cluster of one on 127.0.0.1, with its data "
        "in\n"
        "./default.aspen. To use etcd's flags, run aspen-etcd.\n\n"
        "Defaults are in brackets. TIME is a duration, such as 500ms or 2s. SIZE is a size, such "
        "as\n"
        "64MiB. Omit HOST to listen on all addresses. TLS files are reloaded without a restart.\n\n"
        "You can also set a flag in the environment (ASPEN_LOG_LEVEL=warn) or in the --config "
        "file\n"
        "(log-level = \"warn\"). Flags override the environment, which overrides the file.\n\n"
        "Exit status:\n"
        "  0  clean shutdown\n"
        "  2  usage or configuration error\n"
        "  3  wrong cluster or member identity, or a newer data format\n"
        "  4  storage failure: a failed fsync or corrupt data\n"
        "  5  an internal component hung or kept failing",
    .variable_prefix = "ASPEN_",
    .flags = flags,
    .about_foreign_key = about_foreign_flag};

tl::expected<std::vector<std::string>, std::string> read_config_file(const std::string& path,
                                                                     Settings& settings) {
  const std::string where = "--config " + path;
  const Result<std::string> text = platform::posix::read_written_text(path, config_file_bytes_max);
  if (!text) return tl::unexpected(where + ": " + text.error().what);
  tl::expected<ConfigText, std::string> parsed = parse_config_text(*text);
  if (!parsed) return tl::unexpected(where + ", " + parsed.error());
  GivenValues given;
  for (const FileSetting& setting : parsed->settings) given[setting.key] = setting.value;
  for (FileSetting& setting : parsed->settings) {
    const std::string place = where + ", line " + std::to_string(setting.line) + ": ";
    if (!settings.is_flag(setting.key) || setting.key == "config") {
      return tl::unexpected(place + settings.unknown_key(setting.key, given));
    }
    settings.offer(setting.key, {std::move(setting.value), place + setting.key});
  }
  for (std::string& warning : parsed->warnings) warning.insert(0, where + ", ");
  return std::move(parsed->warnings);
}

}  // namespace aspen::config
