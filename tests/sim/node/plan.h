// The plan of a run of whole nodes: the speeds of its network and disks.
#pragma once

#include <cstdint>
#include <string>

#include "node/base/limits.h"
#include "tests/sim/plan.h"

namespace aspen::sim::node {

struct NetworkPlan {
  Time delay_least = 50;
  Time delay_most = 500;
  std::uint64_t split_one_in = 8;
};

struct DiskPlan {
  Time log_latency = 500;   // mean: write and sync of the log
  Time state_latency = 50;  // mean: a turn of who applies
  Time read_latency = 100;  // mean: a scan of the state, a read of the log
  Time flush_every = 0;     // mean: the state store makes a part durable by itself; 0: never
  std::uint64_t segment_bytes = 128 * 1024;
  std::uint64_t log_bytes_max = 1024 * 1024;  // kept for members that lag
  std::uint64_t checkpoint_file_bytes = 1024 * 1024;
  std::uint64_t snapshot_bytes_per_second = 0;  // 0: no limit
  // By machine, a bit each: its log is kept for longer, so that a new leader may have what the one
  // before had not.
  std::uint32_t long_logs = 0;
  std::uint64_t uncommitted_bytes_max = limits::uncommitted_bytes_max;
};

struct Plan : sim::Plan {
  // Draws it from the seed.
  explicit Plan(const RunOptions& options);

  bool faults_from_start = false;  // else from when the cluster has a leader
  Time heartbeat = 100 * millisecond;
  NetworkPlan network;
  DiskPlan disk;
  bool one_outside = false;  // one node stays broken when all else heals
};

[[nodiscard]] std::string describe(const Plan& plan);

}  // namespace aspen::sim::node
