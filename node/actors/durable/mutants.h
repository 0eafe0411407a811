// Known mistakes of durable actors, each of which a simulation must notice
// (node/base/mutants.h).
#pragma once

#include <cstdint>

#include "node/base/mutants.h"

namespace aspen::durable {

enum class Mutant : std::uint8_t {
  none,
  no_fence,                 // a commit does not depend on the owner's lease
  outbox_after_commit,      // posts are written by a transaction of their own
  no_duplicate_check,       // a retried request runs again
  no_receipt_log,           // an activation ignores the receipts outside the record
  no_version_check,         // a release reads a state of a later version
  no_restore_check,         // a commit does not depend on the host's earlier commits
  no_record_check,          // a commit does not depend on the records that the host has in memory
  no_mail_check,            // a commit does not depend on the mail that it consumes
  posts_overtake,           // later posts do not wait for one that failed
  no_dead_letter,           // a message that is given up is only deleted
  effect_before_commit,     // an effect runs although its commit may fail
  effect_not_retried,       // an effect is deleted after a failed attempt
  unstable_effect_key,      // each attempt has another idempotency key
  queue_time_counts,        // an attempt times out while it waits for its actor
  rejection_counts,         // a full mailbox fails the attempt
  unlimited_retries,        // all overdue attempts of a silent actor are retried
  cancelled_attempt_runs,   // the handler runs although the attempt is over
  late_success_ignored,     // a success after the timeout is discarded
  crash_not_counted,        // the next owner repeats the attempt of a failed host
  running_attempt_ignored,  // a withdrawn attempt counts as not running
  handover_counted,         // an orderly handover fails the attempts in flight
  no_probe,                 // a retry queues directly behind the attempt that timed out
  no_effect_check,          // an attempt does not depend on its effect being stored
  deletion_ignored,         // a queued attempt outlives its effect
  runs_without_host,        // an attempt starts while its host is disconnected
  doubt_forgotten,          // a failure hides that an attempt may have taken effect
  attempt_waits_encoded,    // a full remote mailbox does not reject the attempt
  full_store_no_trace,      // an attempt in a full store leaves no trace
};

}  // namespace aspen::durable
