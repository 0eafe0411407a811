// The last entry that the Applier has applied, published before its replies and watch events.
// AppliedUpTo lags behind that, and is ignored once the state is damaged.
//
// Owner: the process, so it outlives restarts of the replica. Threads: the Applier writes; the
// RaftActor reads, and resets it before it spawns an Applier.
#pragma once

#include <atomic>

#include "node/base/ids.h"
#include "node/kv/types.h"

namespace aspen::replica {

struct AppliedPosition {
  std::atomic<Index> index{};
  std::atomic<kv::Revision> revision{0};
};

}  // namespace aspen::replica
