// What one run of a cluster does, drawn from its seed before the run begins: the size of the
// cluster, the workload, and every single fault with its time, so that shrinking can leave out one
// fault without moving the others. Each level adds the speeds of its own model.
//
// Swarm testing: each family of faults is off in half of the runs, and otherwise has a strength
// whose magnitude is uniform. A run with few families reaches states that a run with all never
// does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tests/sim/simulation.h"

namespace aspen::sim {

inline constexpr std::size_t nodes_max = 7;
// Stands for the node that leads when the fault happens.
inline constexpr std::uint32_t the_leader = 255;

// A family's number names its random stream, so add new ones at the end.
enum class Family : std::uint8_t {
  reset,          // all connections of a pair break, in the middle of a frame
  corrupt,        // a bit of what one node sends to another flips on the way
  slow_link,      // one direction of a pair gets slower
  partition,      // shapes: see draw_cut()
  crash,          // a process dies, or its machine loses power
  crash_many,     // of each node with even chances
  crash_all,      //
  crash_at_io,    // power is lost in a chosen call of the file system
  crash_in_turn,  // a process dies between two turns of its actors
  stop,           // an ordered stop
  stall,          // the disk answers nothing for a while
  slow_disk,      // it is many times slower
  full_disk,      // it has no room for a while
  io_error,       // a chosen call of the file system fails
  pause,          // a machine stands still
  clock_jump,     // civil time jumps
  kill_actor,     // an actor of the node fails
  // What an operator does.
  add_member,
  promote,
  change_voters,
  remove_member,
  transfer,
  lose_disk,
  lose_log_end,     // a log comes back without its end, and the member is replaced
  break_transfer,   // something happens in the middle of the next snapshot
  take_snapshots,   // clients save the state at all nodes at once
  swing,            // the leadership goes and comes back, faster than a follower's words
  joint_snapshot,   // a snapshot is taken in a joint configuration, for who was away
  hollow_majority,  // power fails where the disks stood still, and the leader stays away
  foreign_disk,     // a machine comes back with the data directory of another cluster
  damage_state,     // rows of one kind cannot be read any more, until the member repairs itself
  firewall,         // resets connections and rejects new ones, in the shape of a partition
  link_hint,        // a wrong report that a link or a peer is up or down
  campaign,         // an election without a cause
};

// A level has a row for each family that it injects. A run draws its means from these ranges.
struct FaultRange {
  Family family;
  Time every_least;
  Time every_most;
  Time duration_least = 0;
  Time duration_most = 0;
};

struct Fault {
  Family family = Family::reset;
  Time at = 0;  // after the faults begin
  Time duration = 0;
  std::uint32_t node = 0;    // or the_leader
  std::uint32_t peer = 0;    // of a pair: not `node`, once that is resolved
  std::uint64_t detail = 0;  // seeds what else must be drawn
};
[[nodiscard]] std::string describe(const Fault& fault);

struct WorkloadPlan {
  std::size_t clients = 10;
  std::size_t keys = 4;
  Time think = 50 * millisecond;  // mean between two operations of a client
  Time timeout = 2 * second;      // of an operation, retries included
  std::uint32_t payload_bytes = 64;
  std::uint32_t read_percent = 40;
  std::uint32_t compact_ppm = 2000;
  Time client_delay = 0;        // mean, each way
  bool sticky = true;           // a client keeps its node until that fails it
  bool registers_only = false;  // only puts, swaps and linearizable gets
};

[[nodiscard]] WorkloadPlan draw_workload(const Prng& root);

struct Plan {
  explicit Plan(const RunOptions& options) : profile(options.profile), horizon(options.horizon) {}

  Profile profile;
  Time horizon;            // of the faults; then everything heals
  std::size_t nodes = 3;   // founders of the cluster
  std::size_t spares = 0;  // further machines, empty
  Time election_timeout = second;
  WorkloadPlan workload;
  std::vector<Fault> faults;

  [[nodiscard]] std::size_t machines() const noexcept { return nodes + spares; }
  [[nodiscard]] Time election_max() const noexcept { return 2 * election_timeout; }
  // Whether draw_faults() turns the family on.
  [[nodiscard]] bool enables(Family family, const Prng& root) const;
  // At most `most` of each family. Precondition: the number of machines is final.
  void draw_faults(const Prng& root, std::span<const FaultRange> ranges, std::size_t most);
  // Several lines, for people. `details` are the level's own.
  [[nodiscard]] std::string describe(const std::string& details) const;
};

}  // namespace aspen::sim
