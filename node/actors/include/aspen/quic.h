// QUIC between nodes: TcpNode::start({..., .transport = aspen::quic_transport()}).
#pragma once

#include <aspen/tls.h>

#include "node/actors/quic_node/quic_node.h"

namespace aspen {

using net::quic_public_key;
using net::quic_transport;
using net::QuicIdentity;

}  // namespace aspen
