// The node's configuration: flags, then environment (ASPEN_ELECTION_TIMEOUT), then a file in TOML,
// then defaults. Everything is checked before the node touches its disk or a port.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/base/limits.h"
#include "node/base/time.h"
#include "node/port/certificates.h"
#include "node/server/config/auth_settings.h"
#include "node/server/config/diagnostics_settings.h"
#include "node/server/config/initial_cluster.h"

namespace aspen::config {

enum class LogFormat : std::uint8_t { text, json };
// How a node dials the others. One that dials by QUIC is reached by both.
enum class PeerTransport : std::uint8_t { tcp, quic, quic_or_tcp };

// Files in PEM; all empty: plaintext.
struct TlsFiles {
  std::string cert;
  std::string key;
  std::string ca;  // of the client port it may be left out: then clients need no certificate
  std::string crl{};
  TlsPolicy policy{};
  bool tolerant = false;  // wrong names, key usage or issuer of `cert` are only a warning

  [[nodiscard]] bool on() const noexcept { return !cert.empty(); }
};

// For a node with several addresses for a port.
struct Listeners {
  std::vector<std::string> client;  // as in node/net/http/listen_address.h
  std::vector<std::string> peer;    // host:port; may be empty
  std::vector<std::string> http;    // like `client`; may be empty
};

struct NodeConfig {
  std::string name;
  bool may_rename = false;  // otherwise a data directory with another name is refused
  std::string data_dir;
  std::string listen_client = "127.0.0.1:2379";
  std::string listen_peer = "127.0.0.1:2380";
  std::string listen_http = "127.0.0.1:2381";
  // No setting of aspen-node named the address, so the port is on loopback by default.
  bool listen_client_implied = false;
  bool listen_peer_implied = false;
  std::optional<Listeners> listeners{};  // replaces the three above
  // How this node believes to be reached. Compared with its entry of the membership at Init, and a
  // difference is warned of; at a later start the client address goes into that entry. Empty:
  // nothing is compared.
  std::string advertise_client;
  std::string advertise_peer;
  std::vector<std::string> advertise_more_clients{};
  InitialCluster initial_cluster{};  // ignored once the node has a cluster
  // Where the control socket is. Absent: in the data directory; empty: there is none.
  std::optional<std::string> control_dir{};
  std::string wal_dir{};  // empty: the log is in the data directory
  PeerTransport peer_transport = PeerTransport::tcp;
  std::string peer_secret_file;
  TlsFiles client_tls;
  TlsFiles peer_tls;
  TlsFiles peer_client_tls{};            // for dialling; off: peer_tls
  bool skips_peer_client_names = false;  // a peer that dials needs no matching SAN
  AuthSettings auth;
  Duration election_timeout = std::chrono::seconds(1);
  Duration hang_after = std::chrono::minutes(1);
  Duration heartbeat_interval{0};        // 0: a tenth of the election timeout
  std::uint64_t memory_limit_bytes = 0;  // 0: the cgroup's limit, or half of the machine's memory
  std::uint64_t quota_bytes = 0;         // of the state; 0: what the disk has
  // History that stays when it is compacted by itself; neither: nothing is.
  Duration history_age{0};
  std::int64_t history_revisions = 0;
  Duration watch_progress_interval = std::chrono::minutes(10);
  // See node/net/http/keepalive.h.
  Duration keepalive_min_time = std::chrono::seconds(5);
  Duration keepalive_interval = std::chrono::hours(2);
  Duration keepalive_timeout = std::chrono::seconds(20);
  std::uint64_t segment_bytes = 64 * 1024 * 1024;
  // Of the log, for a member that lags; one that needs more gets a snapshot. A whole number of
  // segments is kept, and more for a member that gets a snapshot.
  std::uint64_t log_keep_bytes = 512 * 1024 * 1024;
  std::uint64_t snapshot_bytes_per_second = 64 * 1024 * 1024;
  LogFormat log_format = LogFormat::text;
  std::string log_level = "info";
  bool grpc_reflection = false;
  bool json_gateway = true;
  std::vector<std::string> http_hosts{};  // allowed in the Host header without TLS; empty: any
  std::size_t request_bytes_max = limits::request_bytes_max;
  std::size_t txn_operations_max = limits::txn_operations_max;
  bool etcd_snapshots = false;  // Maintenance.Snapshot answers in etcd's format
  bool segments_grow = false;   // log segments start small; segment_bytes is their largest size
  observability::Options diagnostics{};
  std::vector<ShownSetting> shown_settings{};
};

// What the command line asks for.
struct CommandLine {
  std::optional<NodeConfig> config;   // absent: print `text` and end with `exit_status`
  std::string text;                   // help, version, or what is wrong and what is accepted
  std::vector<std::string> warnings;  // beside a configuration: what is probably not meant
  int exit_status = 0;
};

// The error says what is wrong and what is accepted.
[[nodiscard]] tl::expected<NodeConfig, std::string> config_of(const platform::Settings& settings);

// `environment` holds NAME=value, as environ does.
[[nodiscard]] CommandLine parse_command_line(const std::vector<std::string>& arguments,
                                             const std::vector<std::string>& environment);

}  // namespace aspen::config
