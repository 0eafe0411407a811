// ractor's protocol: TcpNode::start({..., .ractor = aspen::ractor_protocol({...})}). Its messages
// are in the namespace aspen::ractor.
#pragma once

#include <aspen/remote.h>

#include "node/net/ractor_node/ractor_node.h"
#include "node/ractor/arguments.h"
#include "node/ractor/remote_actor.h"

namespace aspen {

using net::ractor_node;
using net::ractor_protocol;

}  // namespace aspen
