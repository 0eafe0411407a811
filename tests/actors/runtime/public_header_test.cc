// The public headers of the runtime, as a program includes them.
#include <type_traits>

#include "node/actors/include/aspen/actor.h"
#include "node/actors/include/aspen/pool.h"
#include "node/actors/include/aspen/scatter_gather.h"
#include "node/actors/include/aspen/sim_system.h"
#include "node/actors/include/aspen/topic.h"

static_assert(std::is_same_v<aspen::ThreadSystem, aspen::actor::ThreadSystem>);
static_assert(std::is_same_v<aspen::SubscribeOptions, aspen::actor::SubscribeOptions>);
static_assert(std::is_same_v<aspen::PoolStats, aspen::actor::PoolStats>);
static_assert(std::is_same_v<aspen::SimSystem, aspen::actor::SimSystem>);
