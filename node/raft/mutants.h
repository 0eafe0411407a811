// Known mistakes of other Raft implementations, each of which the tests must notice
// (node/base/mutants.h); the library aspen_raft_mutants has them.
#pragma once

#include <cstdint>

#include "node/base/mutants.h"

namespace aspen::raft {

enum class Mutant : std::uint8_t {
  none,
  // Elections.
  vote_reply_before_fsync,    // a vote is answered before it is durable
  candidacy_before_fsync,     // votes are asked for, and the own one counted, at once
  vote_cleared_on_step_down,  // stepping down in the same term forgets the vote
  index_first_freshness,      // logs are compared by index before term
  stale_pre_vote_counted,     // a late pre-vote reply counts as a vote
  quorum_of_half,             // half of the voters are a quorum
  leader_never_steps_down,    // no check-quorum
  // Log and commit.
  commit_older_term,             // an entry of an older term is committed by counting
  commit_beyond_verified,        // a follower takes the leader's commit index as it is
  truncate_on_duplicate_append,  // entries behind a duplicate append are dropped
  probe_never_retried,           // a lost probe is not sent again
  uncommitted_bytes_leak,        // committed entries keep counting against the cap
  // Disk.
  ack_beyond_stable,              // a follower acknowledges what is not durable
  heartbeat_match_beyond_stable,  // the same in the reply to a heartbeat
  leader_counts_unstable,         // a leader counts its own log before it is durable
  stable_kept_on_truncation,      // truncation does not lower the durable position
  apply_beyond_stable,            // entries are applied before the own log holds them
  // Reads and clients.
  read_index_before_own_term,  // the commit index of a new leader answers reads
  read_joins_older_round,      // acknowledgements of an earlier round answer a later read
  read_without_quorum,         // a leader answers reads on its own
  lost_reported_as_refused,    // an entry that may still be committed is reported refused
  // Those that need a cluster of their own to show (tests/raft leaves them to the simulator).
  precedence_without_end,  // of two equal pre-candidates one refuses the other for ever
  // Membership and transfer.
  joint_counts_the_union,          // a majority of both halves taken together
  joint_ignores_the_old_half,      // the outgoing voters are not asked
  voters_changed_at_once,          // any set to any set without a joint configuration
  change_before_own_term,          // by a leader that has committed nothing of its term
  changes_overlap,                 // the next change while the last one is not committed
  expect_ignored,                  // the change of one caller undoes another's
  joint_left_before_commit,        // C_new is appended while C_old,new is not committed
  joint_left_by_its_author_only,   // a later leader leaves it open
  config_in_force_when_committed,  // instead of when it is appended
  config_kept_on_truncation,       // an entry is gone, its configuration stays in force
  outgoing_never_campaigns,        // also where its log alone is good enough
  outgoing_never_votes,            // it is gone before its removal is committed
  learner_campaigns,
  learner_refuses_votes,
  removed_leader_stays,        // it goes on after C_new is committed
  retired_before_commit,       // it goes when C_new is appended
  learner_counts,              // a learner's acknowledgement makes a majority
  other_incarnation_admitted,  // an empty disk answers under the old name
  transfer_never_given_up,     // proposals are refused for ever
  transfer_vote_refused,       // nobody votes for the target
  // Purging and snapshots.
  purge_point_conflicts,       // what stands at the purge point is not trusted
  purge_beyond_durable_state,  // D, P9: the log goes before the state is durable
  snapshot_of_newest_config,   // not the configuration at the snapshot's entry
  tail_kept_behind_snapshot,
  old_transfer_counts,                 // the end of an earlier transfer ends this one
  transfer_taken_for_acknowledgement,  // a snapshot under way is counted as durable
};

}  // namespace aspen::raft
