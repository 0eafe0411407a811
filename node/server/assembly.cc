#include "node/server/assembly.h"

#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <iterator>
#include <utility>

#include "node/actors/links/node_server.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/kv/auth_state.h"
#include "node/platform/posix/resource_limits.h"
#include "node/replica/driver/raft_actor.h"
#include "node/server/actors_json.h"
#include "node/server/assembly_parts.h"
#include "node/server/bootstrap_plan.h"
#include "node/server/etcd_snapshot_reader.h"
#include "node/server/sizing.h"
#include "node/version.h"

namespace aspen {

namespace {

constexpr std::size_t consensus_worker = 0;
// What the workers are for, as replica::ReplicaOptions spreads the actors; the first has the links.
constexpr const char* worker_names[] = {"consensus", "log",       "state",  "reads",
                                        "log-reads", "snapshots", "watches"};
constexpr Duration hand_over_time = std::chrono::seconds(2);
constexpr Duration drain_time = std::chrono::seconds(3);
constexpr Duration stop_time = std::chrono::seconds(10);

std::vector<std::string> all_worker_names(std::size_t readers) {
  std::vector<std::string> names(std::begin(worker_names), std::end(worker_names));
  for (std::size_t i = 2; i <= readers; ++i) names.push_back("reads-" + std::to_string(i));
  return names;
}

std::vector<membership::Founder> founders_of(const config::InitialCluster& initial) {
  std::vector<membership::Founder> founders;
  founders.reserve(initial.members.size());
  for (const auto& each : initial.members) founders.push_back({each.name, each.peer_address, {}});
  return founders;
}

// For the log.
std::string tls_mode(const config::TlsFiles& files) {
  if (!files.on()) return "off";
  return files.ca.empty() ? "server" : "mutual";
}

actor::ChildOptions permanent(const char* name) {
  actor::ChildOptions options;
  options.name = name;
  options.worker = consensus_worker;
  options.mailbox_capacity = limits::replica_mailbox_max;
  return options;
}

}  // namespace

std::unique_ptr<StartFailure> Assembly::Parts::share_files() {
  using platform::posix::open_files_min;
  const std::uint64_t limit = platform::posix::raise_open_files_limit();
  if (limit < open_files_min) {
    return std::make_unique<StartFailure>(StartFailure{
        exit_usage, "the open file limit is " + std::to_string(limit) +
                        ", but a node needs at least " + std::to_string(open_files_min) +
                        ": raise the hard limit (ulimit -Hn, LimitNOFILE)"});
  }
  open_files = platform::posix::share_open_files(limit);
  if (limit < platform::posix::open_files_advised) {
    log.warn("node",
             "the open file limit is low, so few clients can connect: raise it (ulimit -Hn)",
             {{"open_files_max", limit}});
  }
  const auto admission = [this](const char* port, int files_end) {
    using net::tcp::Admission;
    return std::make_unique<Admission>(Admission::Options{port, files_end},
                                       Admission::Ports{clock, log, telemetry, &incidents});
  };
  const std::uint64_t by_memory = memory_limit() / client_connection_bytes;
  const auto clients_end = static_cast<std::uint64_t>(open_files.clients_end);
  client_admission = admission("client", static_cast<int>(std::min(clients_end, by_memory)));
  peer_admission = admission("peer", open_files.links_end);
  http_admission = admission("http", open_files.links_end);
  return nullptr;
}

std::uint64_t Assembly::Parts::memory_limit() const {
  if (config.memory_limit_bytes != 0) return config.memory_limit_bytes;
  return platform::posix::memory_limit_bytes("/");
}

// The client port must not serve before the policy is known. A state that cannot be read is the
// applier's to report, and serves no data.
std::unique_ptr<StartFailure> Assembly::Parts::start_security() {
  if (const auto stored = kv::read_auth(*state)) policy->publish(stored->policy);
  token_secrets.emplace(TokenSecrets::Ports{files, clock, entropy, log}, config.data_dir,
                        directory.identity().initialised());
  security = std::make_unique<SecurityParts>(
      config, SecurityParts::Ports{*policy, token_secrets->keys(), clock, entropy, log, telemetry},
      cpus);
  return security->start();
}

replica::ReplicaPorts Assembly::Parts::replica_ports() {
  replica::ReplicaPorts ports{clock,
                              entropy,
                              directory.identity_store(),
                              [this](const Identity& of) { return open_log(of); },
                              *state,
                              disk_budget,
                              *peers,
                              health,
                              telemetry,
                              log,
                              fatal,
                              &files,
                              directory.snapshot_directory()};
  ports.policy = policy;
  ports.incidents = &incidents;
  if (joins_by_itself()) ports.waiting_reason = [this] { return waiting.get(); };
  ports.has_etcd_data = config.initial_cluster.etcd.has_value();
  return ports;
}

replica::ReplicaOptions Assembly::Parts::replica_options() const {
  replica::ReplicaOptions options;
  options.election_timeout = config.election_timeout;
  options.heartbeat_interval = config.heartbeat_interval;
  options.long_work_max = 60 * config.hang_after;
  options.log_bytes_max = config.log_keep_bytes;
  // Each segment is an open file.
  const std::uint64_t segments_max = std::min<std::uint64_t>(
      limits::log_segments_max / 2, static_cast<std::uint64_t>(open_files.clients_end) / 4);
  options.log_bytes_in_transfer_max = segments_max * config.segment_bytes;
  options.snapshot_bytes_per_second = config.snapshot_bytes_per_second;
  options.quota_bytes = config.quota_bytes;
  const ReplicationMemory replication = replication_memory(memory_limit());
  options.uncommitted_bytes_max = replication.uncommitted_bytes;
  options.apply_backlog_bytes_max = replication.apply_backlog_bytes;
  options.tail_bytes_max = replication.tail_bytes;
  options.window_bytes_max = replication.window_bytes;
  options.recent_keys_bytes = recent_keys_memory(memory_limit());
  options.readers = reader_count(cpus, memory_limit());
  options.more_read_workers = std::size(worker_names);
  options.history = {config.history_age, config.history_revisions};
  options.watch.progress_interval = config.watch_progress_interval;
  options.watch.memory_bytes = watch_memory(memory_limit());
  options.client_memory = outgoing.get();
  return options;
}

actor::ThreadOptions Assembly::Parts::thread_options() {
  actor::ThreadOptions options;
  options.names = all_worker_names(replica_options().readers);
  options.system.workers = options.names.size();
  options.system.seed = entropy.u64();
  options.system.on_give_up = [this](const Error& error) {
    log.error("node", "a supervisor gave up restarting an actor; exiting", {{"error", error}});
    ::_exit(exit_supervision);
  };
  options.system.on_failure = [this](const actor::FailureEvent& note) {
    const bool restarts = note.directive() == actor::Directive::restart;
    const auto delay = std::chrono::duration_cast<std::chrono::milliseconds>(note.delay);
    log.warn(
        "node",
        restarts ? "restarting a failed actor" : "an actor failed; escalating to its supervisor",
        {{"actor", note.name.empty() ? std::string(note.type) : note.name},
         {"error", note.error},
         {"delay_ms", static_cast<std::uint64_t>(delay.count())}});
  };
  options.system.on_exception = [this](std::string_view type, const char* what) {
    log.warn("node", "an actor threw an exception",
             {{"actor", std::string(type)}, {"error", std::string(what)}});
  };
  options.on_stuck = [this] {
    log.error("node", "an actor's handler did not return during shutdown; exiting");
    ::_exit(exit_supervision);
  };
  options.hang_after = config.hang_after;
  options.on_hang = [this](const actor::HangEvent& note) {
    log.error("node",
              "an actor is hung, possibly on disk I/O; exiting so that the node can be restarted",
              {{"actor", note.name.empty() ? std::string(note.type) : note.name},
               {"seconds", static_cast<std::uint64_t>(note.time / std::chrono::seconds(1))}});
    ::_exit(exit_supervision);
  };
  options.pollers = {transport.get()};
  return options;
}

std::unique_ptr<StartFailure> Assembly::Parts::spawn_actors() {
  system = std::make_unique<actor::ThreadSystem>(thread_options(), clock);
  const Identity& identity = directory.identity();
  ASPEN_ASSERT(!identity.removed);
  // Peers refuse a name that differs from their member list, which may be older or newer than this
  // node's. They accept no name, so a renamed member is known by its ID and incarnation alone.
  const bool renamed = directory.was_renamed();
  const std::string link_name = renamed ? "" : identity.name;
  memory.identity = {identity.cluster, identity.self,
                     identity.initialised() ? link_name : identity.name};
  memory.client_address = config.advertise_client;
  // After the first start, only the log has the current membership.
  memory.awaits_members = identity.started;
  if (identity.started) incidents.record(Incident::restart, {});
  if (!identity.started) memory.members = identity.bootstrap;
  if (listed_at) memory.candidacy = candidacy_of(config.initial_cluster);
  memory.links_handler = [this](std::vector<PeerLink> ready) { link_board.set(std::move(ready)); };
  cluster::NodeServerOptions server_options;
  server_options.unanswered_hint = unanswered_hint();
  server_options.format = replica::announced_format;
  server_options.floor = {replica::oldest_peer_format, replica::outdated_peer_advice};
  server_options.listen_address = listeners.peer.empty() ? "" : listeners.peer.front();
  const auto spawned_links = system->spawn<cluster::NodeServer>(
      permanent("links"),
      cluster::NodeServerDeps{*links, *authenticator, entropy, log, telemetry, memory},
      server_options);
  if (!spawned_links) return failure("links", spawned_links.error());
  server = *spawned_links;
  peers = std::make_unique<ClusterPeers>(server, link_name);
  const auto replica =
      system->spawn<replica::RaftActor>(permanent("raft"), replica_ports(), replica_options());
  if (!replica) return failure("replica", replica.error());
  raft = *replica;
  peers->set_raft(raft);
  const auto spawned = system->spawn<replica::NodeActor>(
      permanent("node"),
      replica::NodeActor::Parts{clock,
                                entropy,
                                directory.identity_store(),
                                *peers,
                                log,
                                fatal,
                                raft,
                                {config.advertise_peer, config.advertise_client,
                                 config.advertise_more_clients, renamed, hooks != nullptr},
                                init_refusal(),
                                founders_of(config.initial_cluster)});
  if (!spawned) return failure("node", spawned.error());
  node = *spawned;
  connect_handlers(memory, ClusterTargets{raft, node, log});
  token_secrets->connect(memory, server);
  if (hooks != nullptr) guard_etcd_data();
  system->start();
  return nullptr;
}

// On a thread of the HTTP server. What a file system does not tell keeps its last value.
std::string Assembly::Parts::metrics() {
  const DiskSpace space = disk.measure(clock.now());
  if (space.size_bytes != 0) {
    telemetry
        .gauge({"aspen_disk_size_bytes", "Size of the file system that holds the data directory."})
        .set(static_cast<double>(space.size_bytes));
    telemetry
        .gauge({"aspen_disk_free_bytes",
                "Free space available to this node on the file system of the data directory."})
        .set(static_cast<double>(space.free_bytes));
  }
  diagnostics->refresh_metrics();
  return telemetry.serialize();
}

// Empty if none is wanted, or if the path is too long for the address of a socket.
std::string Assembly::Parts::control_socket() const {
  const std::string folder = config.control_dir.value_or(config.data_dir);
  if (folder.empty()) return {};
  std::string path = folder + "/" + data_directory::control_socket;
  if (path.size() < sizeof(sockaddr_un::sun_path)) return path;
  log.warn("node", "cannot create the control socket: the data directory path is too long",
           {{"data_dir", config.data_dir}});
  return {};
}

void Assembly::Parts::make_pipeline() {
  using pipeline::ReplicaBackend;
  ReplicaBackend::MakeReader etcd_reader;
  if (config.etcd_snapshots) {
    etcd_reader = [this](std::shared_ptr<const replica::Checkpoint> checkpoint) {
      return std::make_shared<EtcdSnapshotReader>(*state, std::move(checkpoint));
    };
  }
  backend = std::make_unique<ReplicaBackend>(
      ReplicaBackend::Parts{clock, health, raft, node, entropy, &security->passwords(),
                            &token_secrets->keys()},
      ReplicaBackend::Options{config.election_timeout, large_answers_memory(memory_limit()),
                              security->token_ttl(), etcd_reader, joins_by_itself(),
                              outgoing.get()});
  requests = std::make_unique<pipeline::Pipeline>(
      *backend, security->for_pipeline(),
      RequestLimits{config.request_bytes_max, config.txn_operations_max});
}

std::unique_ptr<StartFailure> Assembly::Parts::serve() {
  make_pipeline();
  actors = std::make_unique<services::SystemActors>(*system);
  diagnostics = std::make_unique<DiagnosticsParts>(
      config, listeners,
      observability::RequestMonitor::Ports{clock, entropy, telemetry, log, incidents},
      observability::UsageSource{*state, state->row_heads()});
  pages = {[this] { return metrics(); }, [this] { return backend->health(); }, version};
  pages.actors = [this] { return actors_json(*actors, clock.now()); };
  pages.role = [this] { return policy->fencing().role; };
  api::ClientPort::Options options;
  options.listen = listeners.client;
  options.reflection =
      config.grpc_reflection ? services::Reflection::on : services::Reflection::off;
  options.version = version;
  options.http_access = {config.json_gateway, config.http_hosts};
  options.memory_bytes = client_memory(memory_limit());
  options.answers_bytes_max = answers_memory(memory_limit());
  options.client_memory = outgoing.get();
  options.control_socket = control_socket();
  options.keepalive = {config.keepalive_min_time, config.keepalive_interval,
                       config.keepalive_timeout};
  options.threads = client_thread_count(cpus);
  options.certificate_optional = config.auth.certificate_optional;
  Result<std::unique_ptr<api::ClientPort>> served = api::ClientPort::start(
      options, {*requests, clock, telemetry, client_certificates.get(), &log, actors.get(),
                peer_certificates.get(), client_admission.get(), &pages,
                [this] { return disk.measure(clock.now()); }, &diagnostics->for_services(),
                [this] { return link_board.get(); }});
  if (!served) {
    const std::uint64_t at = served.error().detail;
    const char* control = config.control_dir ? "--control-dir " : "--data-dir ";
    return failure(at < options.listen.size()
                       ? "--listen-client " + options.listen[at]
                       : control + config.control_dir.value_or(config.data_dir),
                   Error{served.error().code, served.error().what});
  }
  client_port = std::move(*served);
  if (!listeners.http.empty()) {
    Result<std::unique_ptr<net::http::ProbeServer>> shown = net::http::ProbeServer::start(
        listeners.http, pages, clock, {http_admission.get(), http_certificates.get()});
    if (!shown) return failure("--listen-http " + join_list(listeners.http, ","), shown.error());
    http = std::move(*shown);
  }
  log.info("node", "serving",
           {{"client", join_list(listeners.client, ",")},
            {"peer", join_list(listeners.peer, ",")},
            {"http", join_list(listeners.http, ",")},
            {"client_tls", tls_mode(config.client_tls)},
            {"peer_tls", tls_mode(config.peer_tls)},
            {"initialised",
             directory.identity().initialised() ? std::string("yes") : std::string("no")}});
  return nullptr;
}

Assembly::Assembly(const config::NodeConfig& config, LogSink& log, SwitchHooks* hooks)
    : parts_(std::make_unique<Parts>(config, log)) {
  parts_->hooks = hooks;
}

Assembly::~Assembly() = default;

Assembly::Actors Assembly::actors() const {
  ASPEN_ASSERT(parts_->system != nullptr && parts_->raft && parts_->node);
  return {*parts_->system, parts_->raft, parts_->node};
}

bool Assembly::ready() const {
  return parts_->health.current(parts_->clock.now()).ready;
}

bool Assembly::removed() const {
  const Result<replica::NodeState> state = parts_->system->ask(parts_->node, replica::GetNode{});
  return state && state->phase == replica::NodePhase::removed;
}

bool Assembly::chosen_to_convert() const {
  return parts_->bootstrap != nullptr && parts_->bootstrap->chosen_to_convert();
}

void Assembly::exit_if_files_are_gone() {
  parts_->directory_watch.check_all();
}

void Assembly::maintain() {
  Parts& parts = *parts_;
  parts.token_secrets->poll();
  parts.permission_migration.poll(*parts.policy->current(), *parts.requests, parts.log);
}

std::unique_ptr<StartFailure> Assembly::start() {
  Parts& parts = *parts_;
  for (const auto step :
       {&Parts::share_files, &Parts::load_certificates, &Parts::open_directory,
        &Parts::load_identity, &Parts::check_listed_addresses, &Parts::plan_bootstrap,
        &Parts::load_secret, &Parts::open_transport, &Parts::locate_log, &Parts::open_state,
        &Parts::start_security, &Parts::spawn_actors, &Parts::serve, &Parts::start_bootstrap}) {
    if (auto failed = (parts.*step)()) return failed;
  }
  return nullptr;
}

std::unique_ptr<StartFailure> Assembly::check() {
  Parts& parts = *parts_;
  for (const auto step : {&Parts::share_files, &Parts::load_certificates, &Parts::plan_bootstrap,
                          &Parts::load_secret}) {
    if (auto failed = (parts.*step)()) return failed;
  }
  if (parts.config.auth.etcd_jwt.empty()) return nullptr;
  const auto key = security::parse_etcd_jwt(parts.config.auth.etcd_jwt);
  if (key) return nullptr;
  return std::make_unique<StartFailure>(StartFailure{exit_usage, "--auth-token: " + key.error()});
}

// Before clients are drained, so that the others need no election. A node that is alone, or whose
// peers are, goes on with the stop.
void Assembly::hand_over() {
  Parts& parts = *parts_;
  if (!parts.raft) return;
  const auto done = std::make_shared<std::promise<void>>();
  std::future<void> handed_over = done->get_future();
  parts.raft.ask_from_outside(
      replica::HandOver{}, [done, &log = parts.log](Result<replica::HandedOver>&& answer) {
        if (!answer) log.info("node", "leadership transfer failed", {{"error", answer.error()}});
        done->set_value();
      });
  if (handed_over.wait_for(hand_over_time) != std::future_status::ready) {
    parts.log.warn("node", "leadership transfer timed out");
  }
}

void Assembly::stop() {
  Parts& parts = *parts_;
  // First, so that nobody is sent here while clients are drained.
  parts.health.stop();
  parts.bootstrap.reset();
  hand_over();
  if (parts.node && !parts.node.tell(replica::Stopping{})) {
    parts.log.warn("node", "cannot notify the node actor of the shutdown");
  }
  if (parts.client_port != nullptr) parts.client_port->stop(drain_time);
  parts.http.reset();
  if (parts.system != nullptr) {
    if (const Result<void> stopped = parts.system->stop(stop_time); !stopped) {
      parts.log.warn("node", "an actor did not stop in time");
    }
  }
  parts.security.reset();
  parts.client_port.reset();
  parts.diagnostics.reset();
  parts.state.reset();
}

}  // namespace aspen
