// The same actors in one thread with virtual time, replayed from a seed: for tests.
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/runtime/sim_system.h"

namespace aspen {

using actor::SimSystem;
using actor::SimWorkers;
using actor::SimWorld;

}  // namespace aspen
