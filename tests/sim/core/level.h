// The level of Raft cores, as the runner sees it.
#pragma once

#include <cstdint>

#include "tests/sim/runner.h"

namespace aspen::sim::core {

[[nodiscard]] Level level();

// Known bugs of a driver or a disk, which the simulator makes itself.
enum class Slip : std::uint8_t {
  none,
  completion_out_of_order,    // the newest LogIo is told to be durable, an older one is not
  tail_survives_truncation,   // what was cut off is there again behind what replaced it
  hard_state_after_entries,   // entries are durable, the term and vote of their LogIo are not
  older_snapshot_installed,   // although the state is further
  log_not_reset_at_start,     // a crash between the switch of the state and the reset
  sync_error_ignored,         // what a failed sync has not written is told to be durable
  lost_end_accepted,          // a log that ends before the state is taken as it is
  joint_lost_at_start,        // a restart forgets who votes in the old half
  snapshot_renumbers_config,  // its configuration gets the snapshot's own id
  member_never_bound,         // a member's data directory is never written down
};

// Situations that a campaign must reach. One that it misses is a gap in the faults or the workload.
enum class Site : std::uint8_t {
  steps_of_cores,
  messages,
  messages_lost,
  entries_committed,
  crash,
  crash_with_loss,
  paused,
  disk_stalled_or_slow,
  wrong_hint,
  leader_reported_down,  // to a follower, rightly or not
  log_purged,
  snapshot_installed,
  configuration_changed,
  change_or_transfer_refused,
  leadership_transferred,
  removal_learned,
  disk_lost,
  end_of_log_lost,
  quorum_of_unwritten_config,  // only a configuration that no disk was given explains a commit
  end,
};

}  // namespace aspen::sim::core
