// What an Assembly is made of, in the order of construction. Only its own sources include this.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "node/actors/runtime/thread_system.h"
#include "node/net/http/probe_server.h"
#include "node/platform/posix/clock.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/platform/posix/open_files.h"
#include "node/platform/posix/process_fatal.h"
#include "node/platform/posix/resource_limits.h"
#include "node/platform/prometheus/prometheus_telemetry.h"
#ifndef ASPEN_WITHOUT_QUIC
#include "node/net/quic/dual_transport.h"
#include "node/net/quic/node_key.h"
#include "node/net/quic/quic_transport.h"
#endif
#include "node/api/client_port.h"
#include "node/api/pipeline/replica_backend.h"
#include "node/api/services/actors.h"
#include "node/net/tcp/admission.h"
#include "node/net/tcp/tcp_transport.h"
#include "node/net/tls/certificate_files.h"
#include "node/net/tls/hmac_authenticator.h"
#include "node/net/tls/tls_transport.h"
#include "node/replica/driver/raft_actor.h"
#include "node/server/assembly.h"
#include "node/server/bootstrap.h"
#include "node/server/cluster_peers.h"
#include "node/server/diagnostics_parts.h"
#include "node/server/disk_gauge.h"
#include "node/server/health_board.h"
#include "node/server/link_board.h"
#include "node/server/memory_trimmer.h"
#include "node/server/multi_listen_transport.h"
#include "node/server/permission_migration.h"
#include "node/server/security_parts.h"
#include "node/server/sizing.h"
#include "node/server/token_secrets.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/data_directory/directory_watch.h"
#include "node/storage/rocksdb/rocksdb_state_store.h"

namespace aspen {

struct Assembly::Parts {
  Parts(const config::NodeConfig& node_config, LogSink& log_sink)
      : config(node_config),
        listeners(node_config.listeners.value_or(config::Listeners{
            {node_config.listen_client}, {node_config.listen_peer}, {node_config.listen_http}})),
        log(log_sink),
        directory({files, entropy, log_sink}, node_config.data_dir),
        disk(node_config.data_dir),
        fatal(log_sink) {}

  [[nodiscard]] std::unique_ptr<StartFailure> share_files();
  [[nodiscard]] std::unique_ptr<StartFailure> open_directory() { return directory.open(); }
  [[nodiscard]] std::unique_ptr<StartFailure> load_identity() {
    if (auto failed = config.may_rename ? directory.rename(config.name) : nullptr) return failed;
    return directory.load_identity(config.name);
  }
  [[nodiscard]] std::unique_ptr<StartFailure> locate_log() {
    return directory.locate_log(config.wal_dir, hooks != nullptr);
  }
  [[noreturn]] void exit_for_loss_of(const std::string& path);
  [[nodiscard]] std::unique_ptr<StartFailure> load_certificates();
  [[nodiscard]] std::unique_ptr<StartFailure> check_listed_addresses();
  [[nodiscard]] std::unique_ptr<StartFailure> load_secret();
  [[nodiscard]] std::unique_ptr<StartFailure> open_state();
  [[nodiscard]] std::unique_ptr<StartFailure> start_security();
  [[nodiscard]] std::unique_ptr<StartFailure> open_transport();
  [[nodiscard]] std::unique_ptr<StartFailure> open_quic();
  [[nodiscard]] bool quic_only() const;
  [[nodiscard]] std::string unanswered_hint() const;
  [[nodiscard]] std::unique_ptr<StartFailure> try_listeners() const;
  [[nodiscard]] std::unique_ptr<StartFailure> plan_bootstrap();
  [[nodiscard]] std::unique_ptr<StartFailure> spawn_actors();
  [[nodiscard]] std::unique_ptr<StartFailure> serve();
  [[nodiscard]] std::unique_ptr<StartFailure> start_bootstrap();
  void guard_etcd_data();
  void make_pipeline();
  [[nodiscard]] Result<std::shared_ptr<LogStore>> open_log(const Identity& identity);
  [[nodiscard]] Result<void> check_separate_log(const LogRecovered& found, ClusterId cluster);
  [[nodiscard]] std::uint64_t memory_limit() const;
  // Of the data volume (replica/disk/disk_policy.h). More than what the log itself leaves free.
  [[nodiscard]] std::uint64_t reserve_bytes() const { return 3 * config.segment_bytes; }
  [[nodiscard]] std::shared_ptr<replica::DiskBudget> make_disk_budget();
  [[nodiscard]] bool joins_by_itself() const {
    return config.initial_cluster.existing || !config.initial_cluster.members.empty();
  }
  [[nodiscard]] std::optional<Error> init_refusal() const;
  [[nodiscard]] std::string metrics();
  [[nodiscard]] std::string control_socket() const;
  [[nodiscard]] actor::ThreadOptions thread_options();
  [[nodiscard]] replica::ReplicaPorts replica_ports();
  [[nodiscard]] replica::ReplicaOptions replica_options() const;

  const config::NodeConfig config;
  const config::Listeners listeners;
  LogSink& log;
  const std::size_t cpus = platform::posix::cpu_limit("/");
  const std::unique_ptr<MemoryBudget> outgoing =
      std::make_unique<MemoryBudget>(client_memory(memory_limit()));
  platform::posix::PosixClock clock;
  platform::posix::PosixEntropy entropy;
  platform::posix::PosixFileSystem files;
  data_directory::DataDirectory directory;
  data_directory::DirectoryWatch directory_watch{
      config.data_dir, [this](const std::string& path) { exit_for_loss_of(path); }};
  DiskGauge disk;
  platform::PrometheusTelemetry telemetry;
  observability::IncidentLog incidents{clock, telemetry, log};
  LockedHealthBoard health;
  LinkBoard link_board{telemetry};
  WaitingReason waiting;
  PermissionMigration permission_migration;
  const std::shared_ptr<auth::PolicyBoard> policy = std::make_shared<auth::PolicyBoard>();
  platform::posix::ProcessFatal fatal;
  platform::posix::OpenFiles open_files;
  std::unique_ptr<net::tcp::Admission> client_admission;
  std::unique_ptr<net::tcp::Admission> peer_admission;
  std::unique_ptr<net::tcp::Admission> http_admission;
  std::unique_ptr<net::tls::FileCertificates> client_certificates;  // null: plaintext
  std::unique_ptr<net::tls::FileCertificates> peer_certificates;    // likewise
  std::unique_ptr<net::tls::FileCertificates> http_certificates;    // the client port's again
  std::unique_ptr<net::tls::FileCertificates> dial_certificates;    // null: the peer's
  std::unique_ptr<net::tls::HmacAuthenticator> authenticator;
  std::shared_ptr<replica::DiskBudget> disk_budget;
  std::unique_ptr<storage::rocksdb::RocksdbStateStore> state;
  std::optional<MemoryTrimmer> trimmer;
  std::unique_ptr<net::tcp::TcpTransport> transport;
  std::unique_ptr<net::tls::TlsTransport> tls_transport;   // over the other; null: plaintext
  std::unique_ptr<net::tls::TlsTransport> dial_transport;  // with dial_certificates
#ifndef ASPEN_WITHOUT_QUIC
  std::optional<net::quic::NodeKey> node_key;
  std::unique_ptr<net::quic::QuicTransport> quic_transport;
  std::unique_ptr<net::quic::DualTransport> dual_transport;
#endif
  std::unique_ptr<MultiListenTransport> multi_transport;
  Transport* links = nullptr;  // the one of these that carries them
  std::optional<TokenSecrets> token_secrets;
  cluster::NodeMemory memory;
  std::unique_ptr<ClusterPeers> peers;
  std::unique_ptr<actor::ThreadSystem> system;
  cluster::NodeRef server;
  actor::Ref<replica::RaftProtocol> raft;
  actor::Ref<replica::NodeProtocol> node;
  std::unique_ptr<pipeline::ReplicaBackend> backend;
  std::unique_ptr<pipeline::Pipeline> requests;
  std::unique_ptr<SecurityParts> security;
  std::unique_ptr<services::SystemActors> actors;
  std::unique_ptr<DiagnosticsParts> diagnostics;
  net::http::PageSources pages;
  std::unique_ptr<api::ClientPort> client_port;
  std::unique_ptr<net::http::ProbeServer> http;
  SwitchHooks* hooks = nullptr;          // of aspen-etcd
  std::optional<std::size_t> listed_at;  // in the initial cluster, if this node is to form it
  std::unique_ptr<Bootstrap> bootstrap;
};

}  // namespace aspen
