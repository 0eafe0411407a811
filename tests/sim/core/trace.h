// Raft messages in the trace.
#pragma once

#include <cstddef>

#include "node/raft/message.h"
#include "tests/sim/simulation.h"

namespace aspen::sim::core {

struct Hop {
  std::size_t node = 0;
  const char* arrow = "";  // "->" sent, "<-" received, "-x" lost
  std::size_t peer = 0;
};

void record_message(Simulation& simulation, const Hop& hop, const raft::Message& message);

}  // namespace aspen::sim::core
