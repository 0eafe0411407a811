// Known mistakes of what surrounds the core, each of which the simulator of the whole node must
// notice (node/base/mutants.h); the core's are in node/raft/mutants.h.
#pragma once

#include <cstdint>

#include "node/base/mutants.h"

namespace aspen::replica {

enum class Mutant : std::uint8_t {
  none,
  // Disk.
  answers_not_parked,      // votes and acknowledgements leave before they are durable
  lost_end_accepted,       // a log that ends before the state is taken as it is
  state_reported_durable,  // the log goes before the state is on disk (P9)
  // Disk space.
  space_not_reported,              // the leader admits puts that full followers cannot store
  log_outranks_puts,               // the log kept for a lagging member fills the disk
  full_follower_gets_no_snapshot,  // so it never applies the delete that would free it
  compaction_not_secured,  // a crash makes the leader forget what would free a full follower
  // Snapshots.
  snapshot_forgets_joint,     // the receiver drops who votes in the old half
  older_snapshot_installed,   // although the state is further
  log_not_reset_at_start,     // a crash between the switch of the state and the reset
  taken_over_before_reset,    // acknowledged to the sender before the log is reset (P8)
  chunks_not_checked,         // what a crash left of a chunk is taken for the chunk
  checkpoint_gone_in_use,     // its files are removed while they are sent
  snapshot_renumbers_config,  // its configuration gets the snapshot's own id
  // Reads.
  stale_state_answers,  // from a state that has not caught up since the start
  // Proposals.
  unknown_proposed_again,  // although the first attempt may still be committed
  forward_of_other_term,   // a leader takes what was meant for an earlier one
  // Watches.
  change_of_slow_dropped,      // a client without room loses a change for ever
  slow_goes_on_behind_change,  // or the change at which its room ended
  slow_told_again,             // or hears of the change before that twice
  revision_divided,            // the room may end within a revision
  leap_passes_watches,         // changes that came with a snapshot are not told
  compaction_not_told,         // who wants history that is gone gets the rest
  told_before_start,           // changes below the revision that was asked for
  progress_while_behind,       // all was told, says a node to who lags
  // Leases.
  lease_time_of_the_wall,       // the clock on the wall decides what has ended
  lease_clock_never_earlier,    // who followed keeps its own time although leases were given by
                                // another
  lease_clock_rules_too_early,  // a leader that has not applied what others said
  lease_ends_not_heard,         // nobody tells the log that a lease is over
  lease_end_proposed_once,      // nor again, if that was lost
  // Permissions.
  client_write_trusted,  // a write is checked where it arrives, and not at its place in the log
  read_not_checked,      // likewise a read
  watch_outlives_right,  // a watch goes on after its permission is revoked
  // Alarms.
  digest_of_own_revision,  // members compare what each has applied, and not one revision
};

}  // namespace aspen::replica
