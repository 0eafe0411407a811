// Work for a client that would hold up all others on the server's thread: it is done on another.
#pragma once

#include <functional>

#include "node/net/http2/carried.h"

namespace aspen::net::http2 {

// `work` runs on Calls::aside and may touch nothing of the client; `then` on the server's thread,
// unless the client has gone. Until then the errand is what the client has attached.
void run_errand(ClientSide& client, std::function<void()> work, std::function<void()> then);

}  // namespace aspen::net::http2
