// A TcpNode as a node of a ractor cluster. The protocol has its own port and cookie, and runs over
// plain TCP whatever the node's transport is.
#pragma once

#include "node/actors/ractor/node.h"
#include "node/actors/tcp_node/tcp_node.h"

namespace aspen::net {

[[nodiscard]] RactorOption ractor_protocol(ractor::NodeOptions options);

// The actor to ask ractor::Expose and ractor::Find. Empty if the node was started without the
// option.
[[nodiscard]] ractor::NodeRef ractor_node(TcpNode& node);

}  // namespace aspen::net
