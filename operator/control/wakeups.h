// Which reconciles a change of an object calls for. Nothing else starts one, but the timers that
// reconcilers set for themselves.
#pragma once

#include <utility>
#include <vector>

#include "operator/control/kube.h"

namespace aspen::control {

using Wakeups = std::vector<std::pair<WorkKey, Priority>>;

// Adds a cache for each kind that the reconcilers read.
void add_caches(Caches& caches);

[[nodiscard]] Wakeups keys_to_wake(const Change& change, const Caches& caches);

}  // namespace aspen::control
