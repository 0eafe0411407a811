// The public headers of the runtime, as a program includes them.
#include <type_traits>

#include "node/actors/include/aspen/actor.h"
#include "node/actors/include/aspen/ask_many.h"
#include "node/actors/include/aspen/output.h"
#include "node/actors/include/aspen/pool.h"
#include "node/actors/include/aspen/sim_system.h"

static_assert(std::is_same_v<aspen::ThreadSystem, aspen::actor::ThreadSystem>);
static_assert(std::is_same_v<aspen::FollowOptions, aspen::actor::FollowOptions>);
static_assert(std::is_same_v<aspen::PoolStats, aspen::actor::PoolStats>);
static_assert(std::is_same_v<aspen::SimSystem, aspen::actor::SimSystem>);
