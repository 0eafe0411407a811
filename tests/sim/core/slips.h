// Known mistakes of what surrounds the core: of a driver and of a log on a disk. The simulator
// makes them itself, one at a time, and must notice each.
//
// Thread: set by a single-threaded simulator between two runs.
#pragma once

#include <cstdint>

#include "tests/sim/slip.h"

namespace aspen::sim {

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
  lease_time_of_the_wall,     // the clock on the wall decides what has ended
};

}  // namespace aspen::sim
