// Many workers behind one ref.
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/runtime/pool.h"

namespace aspen {

using actor::GetPoolStats;
using actor::jobs_of;
using actor::like_pool;
using actor::Pool;
using actor::PoolOptions;
using actor::PoolProtocol;
using actor::PoolStats;
using actor::ResizePool;
using actor::Routing;
using actor::TunePool;

}  // namespace aspen
