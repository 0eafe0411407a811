// grpc.testing.TestService, with which gRPC's own clients prove servers, as a table that the
// product's server carries like its own.
//
// UnaryCall answers `fill_username` with the caller's token, which is what a service learns of a
// client's metadata.
#pragma once

#include "node/api/rpc/router.h"

namespace aspen::net::interop {

void add_test_service(rpc::Router& router);

}  // namespace aspen::net::interop
