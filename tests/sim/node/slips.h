// Known mistakes of what surrounds the core: of a driver, a client library, a disk. The simulator
// makes them at its own ports, one at a time, and must notice each.
//
// Thread: set by a single-threaded simulator between two runs.
#pragma once

#include <cstdint>

#include "tests/sim/slip.h"

namespace aspen::sim::node {

enum class Slip : std::uint8_t {
  none,
  sync_that_lies,      // what was acknowledged as durable is not
  sync_error_ignored,  // a sync that failed is taken for one that has not
  local_linearizable,  // linearizable reads are answered from what the node has applied
  unknown_repeated,    // a write of unknown outcome is sent again as it is
  refusal_invented,    // an unknown outcome is told as a certain refusal
};

}  // namespace aspen::sim::node
