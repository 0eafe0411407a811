// The level of whole nodes, as the runner sees it.
#pragma once

#include <cstdint>

#include "tests/sim/runner.h"

namespace aspen::sim::node {

[[nodiscard]] Level level();

// Known bugs that the simulator makes at its own ports.
enum class Slip : std::uint8_t {
  none,
  sync_that_lies,      // what was acknowledged as durable is not
  sync_error_ignored,  // a sync that failed is taken for one that has not
  local_linearizable,  // linearizable reads are answered from what the node has applied
};

// Situations that a campaign must reach. One that it misses is a gap in the faults or the workload.
enum class Site : std::uint8_t {
  write_through_follower,  // acknowledged by a node that does not lead
  write_refused,           // certainly not applied
  write_retried,           // after such a refusal, and then acknowledged
  write_unknown_applied,   // nobody said so, and it was
  write_unknown_lost,      // nobody said so, and it was not
  swap_failed,             // a comparison did not hold
  pair_written,            // two keys in one transaction
  key_deleted,
  read_at_follower,  // linearizable
  read_local,        // serializable
  read_local_stale,  // and older than what was acknowledged before
  read_at_revision,
  read_compacted,  // refused for that
  compacted,
  refused_no_leader,
  refused_overloaded,
  refused_no_space,
  refused_stopping,
  refused_stale,  // a member that has not caught up answers nobody
  leader_crashed,
  crash_in_init,  // before the cluster was there
  crash_of_all,
  crash_by_power,
  hollow_majority,  // all but the leader lose power while their disks stand still
  crash_at_io,      // power was lost inside the chosen call
  crash_in_turn,
  crash_with_state_lost,   // applied, not durable: to be applied again
  crash_while_recovering,  // less than 100 ms after its start
  crash_in_recovery,       // aimed at it, one life after the other
  stopped_in_order,
  ended_by_io_error,   // the process ended itself
  ended_by_full_disk,  // with no room for the identity
  ended_by_supervision,
  replica_restarted,  // inside the process
  log_purged,
  actor_killed,
  paused,
  link_reset,
  connections_rejected,
  bytes_corrupted,
  disk_full_and_back,
  full_disk_at_start,  // the log has no room to begin with, and waits for it
  disk_stalled,
  one_outside_at_the_end,
  member_added,
  member_promoted,
  voters_changed,
  member_removed,
  member_replaced,  // removed because its disk was lost, and added again
  leadership_transferred,
  disk_lost,     // of a member
  foreign_disk,  // of another cluster, at a machine of this one
  change_refused,
  change_unknown,
  change_expected_older,  // and was refused for it, or for something else
  joint_configuration,    // seen in force
  node_sealed,            // it learned that it was removed
  removed_moved_aside,    // and began anew with the same disk
  snapshot_sent,
  snapshot_installed,
  snapshot_overtaken,              // by the log, before it was installed
  snapshot_of_many_chunks,         // more than a window
  snapshot_struck,                 // a fault aimed at it
  snapshot_resumed,                // with what had arrived before
  snapshot_resumed_after_break,    // both ends live on
  snapshot_resumed_after_restart,  // of the receiver
  snapshot_resumed_by_another,     // a new leader has the same bytes
  snapshot_for_client,
  end_of_log_lost,        // and the node refused to go on
  snapshot_in_joint,      // taken while a joint configuration was in force
  slow_disk_handed_over,  // a leader whose own disk was the slow one
  tenant_served,
  tenant_refused,
  lease_held,  // its key was written
  lease_renewed,
  lease_ended,        // with its key, after its time
  lease_not_renewed,  // it had ended
  state_damaged,
  state_repaired,
  ended_without_sound_member,
  full_leader_replaced,
  state_replaced_for_space,
  majority_full,
  filled_by_other_files,
  revisions,
  bytes_between_nodes,
  file_system_calls,
  end,
};

}  // namespace aspen::sim::node
