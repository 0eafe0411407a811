// Mutual TLS between nodes: TcpNode::start({..., .transport = aspen::mutual_tls({...})}).
#pragma once

#include <aspen/remote.h>

#include "node/actors/tls_node/tls_node.h"

namespace aspen {

using net::mutual_tls;
using net::TlsFiles;

}  // namespace aspen
