#include "tests/fuzz/sim_node.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "node/actors/links/node_server.h"
#include "node/actors/sim/toy_authenticator.h"
#include "node/api/pipeline/replica_backend.h"
#include "node/base/assert.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/members/node_actor.h"
#include "node/replica/members/peer_formats.h"
#include "node/server/cluster_peers.h"
#include "node/server/health_board.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/wal/segment_log.h"

namespace aspen::fuzz {
namespace {

constexpr const char* data_folder = "/data";
constexpr std::size_t node_workers = 7;  // as ReplicaOptions counts them
constexpr Duration stop_time_max = std::chrono::seconds(30);

Result<std::shared_ptr<LogStore>> open_segments(FileSystem& files, const Identity& identity) {
  using namespace storage::wal;
  SegmentLogOptions options;
  options.directory = std::string(data_folder) + "/log";
  options.cluster = identity.cluster;
  options.self = identity.self;
  options.segment_bytes = limits::log_segment_bytes_min;
  options.creation = identity.started ? Creation::never : Creation::if_absent;
  options.preparation = Preparation::in_line;
  auto opened = SegmentLog::open(files, options);
  if (!opened) return tl::unexpected(opened.error());
  return std::shared_ptr<LogStore>(*std::move(opened));
}

}  // namespace

void SmallEntropy::fill(std::span<std::byte> space) noexcept {
  last_ = static_cast<std::uint8_t>(last_ % 127 + 1);
  std::ranges::fill(space, std::byte{0});
  space.front() = std::byte{last_};
}

Site::Site()
    : network(
          [this](Duration delay, std::function<void()> event) {
            world.schedule(world.now() + delay, std::move(event));
          },
          Prng(1)) {}

// What ends with the process.
struct SimNode::Process {
  NullLog log;
  NullTelemetry telemetry;
  sim::ToyAuthenticator authenticator{"secret"};
  LockedHealthBoard health;
  cluster::NodeMemory memory;
  std::optional<data_directory::DataDirectory> directory;
  std::optional<ClusterPeers> peers;
  std::optional<actor::SimSystem> system;
  std::optional<pipeline::ReplicaBackend> backend;
  std::optional<pipeline::Pipeline> entry;
  std::optional<services::ClientServices> services;
};

SimNode::SimNode(Site& site, std::string name) : site_(site), name_(std::move(name)) {
  start();
}

SimNode::~SimNode() = default;

void SimNode::fail(std::string_view component, const Error& error) noexcept {
  std::fprintf(stderr, "%s ends: %s: %s\n", name_.c_str(), std::string(component).c_str(),
               error.what);
  ASPEN_UNREACHABLE();
}

void SimNode::start() {
  process_ = std::make_unique<Process>();
  Process& p = *process_;
  p.directory.emplace(data_directory::DataDirectory::Parts{files_, site_.entropy, p.log},
                      data_folder);
  ASPEN_ASSERT(p.directory->open() == nullptr);
  ASPEN_ASSERT(p.directory->load_identity(name_) == nullptr);
  const Identity& identity = p.directory->identity();
  // A removed member has moved its data aside, and the state with it.
  if (!identity.cluster) state_ = contract::MemoryStateStore(files_);
  p.memory.identity = {identity.cluster, identity.self, identity.name};
  p.memory.members = identity.bootstrap;
  actor::SystemOptions options;
  options.on_give_up = [this](const Error& error) { fail("supervision", error); };
  p.system.emplace(options, site_.world, actor::SimWorkers{node_workers});
  spawn_actors();
  p.services.emplace(services::Options{"0", SIZE_MAX, services::Reflection::on},
                     services::Ports{*p.entry, site_.world, p.telemetry});
  site_.world.run_until_idle();
}

void SimNode::spawn_actors() {
  Process& p = *process_;
  actor::ChildOptions child;
  child.mailbox_capacity = limits::replica_mailbox_max;
  child.worker = 0;
  const cluster::NodeServerDeps deps{
      site_.network.host(name_), p.authenticator, site_.entropy, p.log, p.telemetry, p.memory};
  cluster::NodeServerOptions links;
  links.format = replica::announced_format;
  p.peers.emplace(p.system->spawn<cluster::NodeServer>(child, deps, links).value(), name_);
  IdentityStore& identity = p.directory->identity_store();
  const replica::ReplicaPorts ports{
      site_.world,
      site_.entropy,
      identity,
      [this](const Identity& of) { return open_segments(files_, of); },
      state_,
      std::make_shared<replica::DiskBudget>(replica::Volume{}, std::nullopt, 0),
      *p.peers,
      p.health,
      p.telemetry,
      p.log,
      *this,
      &files_,
      std::string(data_folder) + "/snapshots"};
  replica::ReplicaOptions options;
  options.election_timeout = election_timeout;
  options.heartbeat_interval = election_timeout / 5;
  const auto raft = p.system->spawn<replica::RaftActor>(child, ports, options).value();
  p.peers->set_raft(raft);
  const replica::NodeActor::Parts parts{site_.world, site_.entropy, identity, *p.peers,
                                        p.log,       *this,         raft};
  const auto node = p.system->spawn<replica::NodeActor>(child, parts).value();
  connect_handlers(p.memory, ClusterTargets{raft, node, p.log});
  p.backend.emplace(
      pipeline::ReplicaBackend::Parts{site_.world, p.health, raft, node, site_.entropy},
      pipeline::ReplicaBackend::Options{election_timeout});
  p.entry.emplace(*p.backend, pipeline::Security{ports.policy.get(), &site_.world});
}

void SimNode::stop() {
  actor::SimSystem& system = *process_->system;
  for (const actor::ActorStats& each : system.snapshot()) {
    if (each.last_failure) fail(each.type, *each.last_failure);
  }
  system.stop();
  const Instant latest = site_.world.now() + stop_time_max;
  while (!system.stopped()) ASPEN_ASSERT(site_.world.step() && site_.world.now() < latest);
}

void SimNode::start_again() {
  ASPEN_ASSERT(process_->system->stopped());
  process_.reset();
  start();
}

pipeline::Pipeline& SimNode::pipeline() {
  return *process_->entry;
}

rpc::Router& SimNode::router() {
  return process_->services->router();
}

}  // namespace aspen::fuzz
