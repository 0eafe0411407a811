// Makes the call of etcd's Auth service, or of aspen.v1.Access, that stands for a change. For this
// library alone.
#pragma once

#include "node/auth/types.h"
#include "node/client/server.h"

namespace aspen::client {

[[nodiscard]] ::grpc::Status send_change(Server& server, ::grpc::ClientContext& context,
                                         const auth::Change& change);

}  // namespace aspen::client
