// The request of etcd's Auth service, or of aspen.v1.Access, that stands for a change. For this
// library alone.
#pragma once

#include <memory>

#include "node/auth/types.h"
#include "node/client/transport.h"

namespace aspen::client {

[[nodiscard]] std::unique_ptr<Transport::Message> request_for(const auth::Change& change);

}  // namespace aspen::client
