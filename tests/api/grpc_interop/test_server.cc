#include "tests/api/grpc_interop/test_server.h"

#include "tests/api/grpc_interop/test_service.h"

namespace aspen::net::interop {

TestServer::TestServer(const std::string& address) {
  add_test_service(router_);
  server_ = http::Server::open({{address}}, {router_, clock_}).value();
  server_->start();
}

TestServer::~TestServer() {
  router_.end_streams();
}

}  // namespace aspen::net::interop
