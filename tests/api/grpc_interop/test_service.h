// grpc.testing.TestService, with which gRPC's own clients prove servers, as a table that the
// product's server carries like its own.
//
// UnaryCall answers `fill_username` with the caller's token, which is what a service learns of a
// client's metadata.
#pragma once

#include "node/api/pipeline/method.h"

namespace aspen::net::interop {

[[nodiscard]] pipeline::MethodTable test_service_methods();

}  // namespace aspen::net::interop
