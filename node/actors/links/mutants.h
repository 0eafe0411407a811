// Known mistakes between nodes, each of which the simulator of the whole node must notice
// (node/base/mutants.h).
#pragma once

#include <cstdint>

#include "node/base/mutants.h"

namespace aspen::cluster {

enum class Mutant : std::uint8_t {
  none,
  other_cluster_admitted,  // the handshake takes any cluster id
};

}  // namespace aspen::cluster
