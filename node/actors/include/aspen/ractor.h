// ractor's protocol: TcpNode::start({..., .ractor = aspen::ractor_protocol({...})}). Its messages
// are in the namespace aspen::ractor.
#pragma once

#include <aspen/remote.h>

#include "node/actors/ractor/arguments.h"
#include "node/actors/ractor/remote_actor.h"
#include "node/actors/ractor_node/ractor_node.h"

namespace aspen {

using net::ractor_node;
using net::ractor_protocol;

}  // namespace aspen
