// Durable actors under SimNodes, with a simulated store: see node/actors/durable/sim.h.
#pragma once

#include <aspen/durable.h>
#include <aspen/remote_sim.h>

#include "node/actors/durable/sim.h"

namespace aspen {

using durable::use_store;  // with the overload for a SimNode
using store::SimStore;
using store::SimStoreFaults;

}  // namespace aspen
