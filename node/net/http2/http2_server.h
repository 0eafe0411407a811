// The client port over libnghttp2, on one thread: see client_port.h.
#pragma once

#include <memory>

#include "node/base/error.h"
#include "node/net/http2/client_port.h"

namespace aspen::net {

// Postcondition: every address of `listen` accepts connections. Possible errors: those of
// open_doors(), and unavailable (no files are left).
[[nodiscard]] Result<std::unique_ptr<ClientPort>> start_http2_server(
    const ClientPortOptions& options, const ClientPortParts& parts);

}  // namespace aspen::net
