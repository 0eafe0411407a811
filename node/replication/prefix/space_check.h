// Whether a prefix fits another cluster. A move that fills it would stop the writes of all its
// tenants.
//
// Thread: one; blocks while both clusters count the prefix.
#pragma once

#include <string>

#include "node/replication/outcome.h"

namespace aspen::replication {

// It is an estimate, and passes if a cluster does not report its sizes.
[[nodiscard]] Outcome<void> check_space(client::Client& from, client::Client& to,
                                        const std::string& prefix);

}  // namespace aspen::replication
