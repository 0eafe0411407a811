// The plan of a run of Raft cores: their tuning, and the speeds of network, disks and drivers.
#pragma once

#include <cstdint>
#include <string>

#include "node/raft/core.h"
#include "tests/sim/plan.h"

namespace aspen::sim::core {

inline constexpr Time tick_period = 10 * millisecond;

// Ids of nodes are given by place and generation; a place has at most so many neighbours.
inline constexpr std::uint64_t id_stride = 8;

struct NetworkPlan {
  Time delay_least = 50;
  Time delay_mean = 300;
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;
  std::uint32_t tail_ppm = 0;  // messages that take up to `tail` longer
  Time tail = 0;
  std::uint32_t skew = 0;  // some links are up to this many times slower
  bool ordered = true;     // a link keeps the order of its messages, as TCP does
  bool encoded = false;    // messages travel as bytes
};

struct DiskPlan {
  Time latency = 500;
  bool merged = true;              // one fsync for all that waits, else one for each LogIo
  std::uint32_t torn_percent = 0;  // crashes that leave a part of a LogIo
};

struct DriverPlan {
  Time turn = 0;                  // from an input's arrival to the turn that takes it; 0: at once
  Time apply = 200;               // latency of applying a range
  Time state_every = 2 * second;  // between two times that the state becomes durable
  Time completion_late = 0;       // LogDurable reaches the core up to this much later
  std::uint32_t durable_twice_ppm = 0;
  std::uint32_t append_late_ppm = 0;   // the log is read for an append later than asked
  std::uint32_t append_short_ppm = 0;  // and fewer entries are sent than asked for
  std::uint32_t tick_skew_ppm = 0;     // clocks run apart by up to this much
  std::uint32_t purge_percent = 100;   // how many permissions to purge are used
};

struct SnapshotPlan {
  Time transfer = 100 * millisecond;  // mean time that one takes
  std::uint32_t fail_percent = 0;     // break off
  std::uint32_t permit_percent = 0;   // of the times that the state becomes durable: PurgeUpTo
};

struct Plan : sim::Plan {
  // Draws it from the seed.
  explicit Plan(const RunOptions& options);

  bool initialised_by_one = false;  // one node boots with the configuration and campaigns
  raft::Tuning tuning;
  NetworkPlan network;
  DiskPlan disk;
  DriverPlan driver;
  SnapshotPlan snapshots;
  std::uint64_t burst = 0;  // writes that nobody waits for, up to so many beside each write

  [[nodiscard]] bool changes_members() const noexcept { return spares > 0; }
  // Whether entries may be purged that somebody still needs.
  [[nodiscard]] bool purges_early() const noexcept {
    return changes_members() || tuning.keep_entries < (std::uint64_t{1} << 40U) ||
           snapshots.permit_percent > 0;
  }
};

[[nodiscard]] std::string describe(const Plan& plan);

}  // namespace aspen::sim::core
