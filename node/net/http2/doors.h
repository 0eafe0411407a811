// The sockets where clients come in.
//
// Thread: one at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "node/base/error.h"
#include "node/net/http2/client_port.h"
#include "node/net/tcp/accept_loop.h"

namespace aspen::net {

struct Doors {
  // One door for the addresses, and behind it one for the control socket if there is to be one.
  // Nobody serves at them yet.
  std::vector<tcp::AcceptLoop::Door> all;
  std::vector<std::uint16_t> ports;  // in the order of the addresses
};

// Possible errors: invalid_argument (no address), unavailable (an address is malformed, in use or
// not of this machine; detail: its position in `listen`; or the control socket cannot be made,
// detail: the number of addresses).
[[nodiscard]] Result<Doors> open_doors(const ClientPortOptions& options, tcp::Admission* admission);

}  // namespace aspen::net
