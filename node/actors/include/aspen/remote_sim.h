// Several nodes of actors in one thread, with a network that breaks when a test wants it: for
// tests, replayed from a seed. How to use them stands in node/actors/remote/sim_nodes.h.
#pragma once

#include "node/actors/remote/sim_nodes.h"
#include "node/actors/runtime/names.h"

namespace aspen {

using remote::DiscoveryMode;
using remote::NodeEvent;
using remote::NodeInfo;
using remote::NodeOptions;
using remote::serializable;
using remote::SimNode;
using remote::SimNodeOptions;
using remote::SimNodes;
using remote::SimNodesOptions;
using remote::Subscription;
using remote::UndeliveredEvent;

}  // namespace aspen
