// What a replica is built on, and how it behaves.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/auth/policy_board.h"
#include "node/base/limits.h"
#include "node/kv/recent_keys.h"
#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/fatal.h"
#include "node/port/file_system.h"
#include "node/port/health.h"
#include "node/port/identity_store.h"
#include "node/port/incidents.h"
#include "node/port/log.h"
#include "node/port/log_store.h"
#include "node/port/memory_budget.h"
#include "node/port/state_store.h"
#include "node/port/telemetry.h"
#include "node/replica/disk/disk_budget.h"
#include "node/replica/disk/quorum_space.h"
#include "node/replica/members/peer_formats.h"
#include "node/replica/peers.h"
#include "node/replica/state/applied_position.h"
#include "node/replica/state/auto_compaction.h"
#include "node/replica/state/freshness.h"
#include "node/replica/watches/watch_tuning.h"

namespace aspen::replica {

// What a restart of the actor must not forget; the node's end does. Shared by the copies of
// ReplicaPorts, of which each actor under one ref gets one.
struct ReplicaMemory {
  bool draining = false;  // it leads no more, if it can help it, and goes on serving its clients
  Freshness::Memory freshness;
  std::shared_ptr<AppliedPosition> position = std::make_shared<AppliedPosition>();
  PeerFormats peer_formats;
  QuorumSpace::Memory space;
  std::optional<Instant> repaired_at;  // see Repair
};

// What a replica is built on. All outlive it.
struct ReplicaPorts {
  const Clock& clock;
  Entropy& entropy;
  IdentityStore& identity;
  // Opens the log of an initialised identity. Called at each start of the RaftActor, on the worker
  // of the log. Error unavailable: the one opened before is still held; it is tried again.
  std::function<Result<std::shared_ptr<LogStore>>(const Identity&)> open_log;
  StateStore& state;
  std::shared_ptr<DiskBudget> disk;
  Peers& peers;
  HealthBoard& health;
  Telemetry& telemetry;
  LogSink& log;
  Fatal& fatal;
  // Where snapshots are made and put together: on the state's file system. Null: there are none,
  // and the log is purged only of what no member needs.
  FileSystem* files = nullptr;
  std::string snapshot_directory = {};
  std::shared_ptr<ReplicaMemory> memory = std::make_shared<ReplicaMemory>();
  // The applier publishes there. The request pipeline needs the same one.
  std::shared_ptr<auth::PolicyBoard> policy = std::make_shared<auth::PolicyBoard>();
  // What a node waits for that forms or joins its cluster by itself. Null: it waits for an Init.
  std::function<std::string()> waiting_reason{};
  bool has_etcd_data = false;  // although it has no cluster
  IncidentSink* incidents = nullptr;
};

struct ReplicaOptions {
  std::uint64_t quota_bytes = 0;  // of the state; 0: what the disk has
  std::size_t recent_keys_bytes = kv::RecentKeys::bytes_default;
  KeptHistory history{};
  WatchTuning watch{};
  MemoryBudget* client_memory = nullptr;  // for responses and watch events together; null: no limit
  Duration election_timeout = std::chrono::seconds(1);
  Duration heartbeat_interval = std::chrono::milliseconds(100);
  // Elections that succeed take less; requests wait no longer for a leader.
  std::int64_t leaderless_elections_max = 5;
  // Home workers of the actors that may block.
  std::size_t log_worker = 1;
  std::size_t state_worker = 2;
  std::size_t read_worker = 3;
  std::size_t log_read_worker = 4;  // and that of history for watches
  // Of exporter, importer and auditor, which read and write whole states.
  std::size_t snapshot_worker = 5;
  std::size_t watch_worker = 6;
  // Each reader after the first has a worker of its own, from `more_read_workers` on.
  std::size_t readers = 1;
  std::size_t more_read_workers = 7;
  // More proposals are refused while so much waits to be committed.
  std::uint64_t uncommitted_bytes_max = limits::uncommitted_bytes_max;
  // Committed entries in memory: for the applier, and for followers that lag a little. Further ones
  // are read from the log.
  std::uint64_t apply_backlog_bytes_max = limits::apply_backlog_bytes_max;
  std::uint64_t tail_bytes_max = limits::tail_bytes_max;
  std::uint64_t window_bytes_max = limits::window_bytes_max;  // in flight to each follower
  // A member that lags by more than such a log gets a snapshot.
  std::uint64_t log_bytes_max = 512ULL * 1024 * 1024;
  // The most that the log store can retain for a member that gets a snapshot (LogRetention).
  std::uint64_t log_bytes_in_transfer_max = UINT64_MAX;
  // How long one handler of those that read and write whole files and ranges may take before it
  // counts as hanging (actor::ChildOptions).
  Duration long_work_max = std::chrono::hours(1);
  // All snapshots that this node sends together; 0: no limit.
  std::uint64_t snapshot_bytes_per_second = 64ULL * 1024 * 1024;
};

}  // namespace aspen::replica
