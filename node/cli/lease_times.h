// How long leases last from one renewal to the next. Thread: any; blocks.
#pragma once

#include <span>

#include "node/client/client.h"
#include "node/storage/snapshot/change.h"

namespace aspen::cli {

// Fills in the times, of many leases at once. One that has ended keeps 0. False: some could not be
// asked for.
[[nodiscard]] bool ask_times(client::Client& client, std::span<snapshot::Lease> leases);

}  // namespace aspen::cli
