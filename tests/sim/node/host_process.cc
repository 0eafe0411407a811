#include "tests/sim/node/host_process.h"

#include <cstdint>
#include <memory>
#include <string>

namespace aspen::sim::node {

storage::wal::SegmentLogOptions log_options(const Identity& identity, std::uint64_t segment_bytes) {
  storage::wal::SegmentLogOptions options;
  options.directory = std::string(data_dir) + "/log";
  options.cluster = identity.cluster;
  options.self = identity.self;
  options.segment_bytes = segment_bytes;
  options.initial_segment_bytes = limits::log_segment_bytes_min;
  options.keep_free_bytes = options.segment_bytes;
  options.creation =
      identity.started ? storage::wal::Creation::never : storage::wal::Creation::if_absent;
  options.preparation = storage::wal::Preparation::in_line;
  return options;
}

void Process::spawn(const Ports& ports, const replica::ReplicaOptions& replica) {
  const Identity& identity = directory->identity();
  memory.identity = {identity.cluster, identity.self, identity.name};
  memory.members = identity.bootstrap;
  actor::ChildOptions child;
  child.mailbox_capacity = limits::replica_mailbox_max;
  child.worker = 0;
  cluster::NodeServerOptions server_options;
  server_options.format = replica::announced_format;
  const auto server = system->spawn<cluster::NodeServer>(
      child,
      cluster::NodeServerDeps{ports.network, authenticator, ports.entropy, ports.log, telemetry,
                              memory},
      server_options);
  peers = std::make_unique<ClusterPeers>(server.value(), ports.name);
  border = std::make_unique<WatchedPeers>(*peers, ports.heard);
  raft = system
             ->spawn<replica::RaftActor>(
                 child,
                 replica::ReplicaPorts{ports.clock, ports.entropy, directory->identity_store(),
                                       ports.open_log, ports.state,
                                       std::make_shared<replica::DiskBudget>(
                                           replica::Volume{[&files = ports.files] {
                                             return files.free_bytes(data_dir).value_or(UINT64_MAX);
                                           }},
                                           std::nullopt, 3 * ports.segment_bytes),
                                       *border, health, telemetry, ports.log, ports.fatal,
                                       &ports.files, std::string(data_dir) + "/snapshots",
                                       std::make_shared<replica::ReplicaMemory>(), policy},
                 replica)
             .value();
  peers->set_raft(raft);
  node = system
             ->spawn<replica::NodeActor>(
                 child,
                 replica::NodeActor::Parts{ports.clock, ports.entropy, directory->identity_store(),
                                           *peers, ports.log, ports.fatal, raft})
             .value();
  connect_handlers(memory, ClusterTargets{raft, node, ports.log});
  backend.emplace(pipeline::ReplicaBackend::Parts{ports.clock, health, raft, node, ports.entropy},
                  pipeline::ReplicaBackend::Options{replica.election_timeout});
  entry.emplace(*backend, pipeline::Security{policy.get(), &ports.clock});
}

}  // namespace aspen::sim::node
