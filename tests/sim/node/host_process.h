// The part of a simulated machine that a crash destroys, wired as node/server/assembly.cc wires it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/api/pipeline/replica_backend.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/wal/segment_log.h"
#include "tests/sim/node/border.h"
#include "tests/sim/node/host.h"

namespace aspen::sim::node {

class KeptHealth final : public HealthBoard {
 public:
  void publish(Health health, Instant) override { health_ = std::move(health); }
  [[nodiscard]] Health current(Instant) const override { return health_; }

 private:
  Health health_;
};

inline constexpr const char* data_dir = "/data";
inline constexpr std::size_t workers = 7;

[[nodiscard]] storage::wal::SegmentLogOptions log_options(const Identity& identity,
                                                          std::uint64_t segment_bytes);

struct Process {
  struct Ports {
    const std::string& name;
    Transport& network;
    Clock& clock;
    Entropy& entropy;
    LogSink& log;
    Fatal& fatal;
    FileSystem& files;
    StateStore& state;
    std::function<Result<std::shared_ptr<LogStore>>(const Identity&)> open_log;
    std::uint64_t segment_bytes;
    WatchedPeers::Heard heard;
  };

  // Precondition: it has its directory and its system.
  void spawn(const Ports& ports, const replica::ReplicaOptions& replica);

  ToyAuthenticator authenticator{"secret"};
  NullTelemetry telemetry;
  std::unique_ptr<data_directory::DataDirectory> directory;
  KeptHealth health;
  cluster::NodeMemory memory;
  OnDisk on_disk;
  std::shared_ptr<auth::PolicyBoard> policy = std::make_shared<auth::PolicyBoard>();
  std::unique_ptr<ClusterPeers> peers;
  std::unique_ptr<WatchedPeers> border;  // of the replica
  std::unique_ptr<actor::SimSystem> system;
  actor::Ref<replica::RaftProtocol> raft;
  actor::Ref<replica::NodeProtocol> node;
  std::optional<pipeline::ReplicaBackend> backend;
  std::optional<pipeline::Pipeline> entry;
  bool crashed = false;

  // Before the pipeline goes: the requests that fail here still pass through it.
  void crash() {
    if (!std::exchange(crashed, true) && system != nullptr) system->crash();
  }
};

}  // namespace aspen::sim::node
