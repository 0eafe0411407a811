// Reads a prefix that its fence closes to other clients. Thread: one; calls block.
#pragma once

#include "node/auth/types.h"
#include "node/client/range_walk.h"

namespace aspen::replication {

// The fence may be `none`, and then its prefix may be empty.
[[nodiscard]] client::RangeWalk walk_prefix(client::Client& client, const auth::Fence& fence);

}  // namespace aspen::replication
