// Actors on several nodes, over TCP and over streams that a program brings. How to use them stands
// in node/actors/tcp_node/tcp_node.h and node/actors/remote/node.h.
#pragma once

#include "node/actors/runtime/names.h"
#include "node/actors/tcp_node/tcp_node.h"

namespace aspen {

using net::TcpNode;
using net::TcpNodeOptions;
using net::tcp::take_standard_streams;
using remote::DiscoveryMode;
using remote::NodeEvent;
using remote::NodeInfo;
using remote::NodeOptions;
using remote::serializable;
using remote::Subscription;
using remote::UndeliveredEvent;

}  // namespace aspen
