// Measures how far a learner has caught up, by asking the learner itself.
#pragma once

#include "node/backup/meter.h"
#include "node/cli/cluster/membership.h"
#include "node/client/client.h"

namespace aspen::cli {

// The observer connects with the credentials of `cluster`. It reports nothing while the learner
// does not answer, or if `meter` is empty.
[[nodiscard]] LearnerObserver join_meter(const client::Options& cluster,
                                         const backup::Meter& meter);

}  // namespace aspen::cli
