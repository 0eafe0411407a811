// What the page of the actors shows, as JSON: see docs/operations/cluster.md.
#pragma once

#include <string>

#include "node/api/services/actors.h"

namespace aspen {

// Blocks for as long as an actor may take to answer. Throws nothing; without an answer there are no
// actors in it.
[[nodiscard]] std::string actors_json(services::SystemActors& actors, Instant now);

}  // namespace aspen
