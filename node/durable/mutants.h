// Known mistakes of durable actors, each of which the simulated bank must notice
// (node/base/mutants.h).
#pragma once

#include <cstdint>

#include "node/base/mutants.h"

namespace aspen::durable {

enum class Mutant : std::uint8_t {
  none,
  no_fence,             // a commit does not depend on the owner's lease
  outbox_after_commit,  // posts are written by a transaction of their own
  no_duplicate_check,   // a retried request runs again
};

}  // namespace aspen::durable
