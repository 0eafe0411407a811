// Known mistakes across clusters, each of which the simulator of sites must notice
// (node/base/mutants.h).
#pragma once

#include <cstdint>

#include "node/base/mutants.h"

namespace aspen::history {

enum class Mutant : std::uint8_t {
  none,
  completion_inferred,  // a repeated move takes equal tokens for a complete copy
  demoted_vouches,      // a restore to a time trusts the change logs of a demoted cluster
  bump_ignores_clock,   // a failover adds a constant to the revision
  fences_ahead,         // a standby takes its source's fences before it has their revisions
};

}  // namespace aspen::history
