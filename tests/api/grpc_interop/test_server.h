// The product's server with another table: the test service at an address.
//
// Thread: one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "node/api/rpc/router.h"
#include "node/net/http/server.h"
#include "tests/api/fake_backend.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::net::interop {

class TestServer {
 public:
  // `address`: host:port; port 0 is any free one. It has to be free.
  explicit TestServer(const std::string& address);
  ~TestServer();
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  [[nodiscard]] std::uint16_t port() const { return server_->listening_ports().at(0); }

 private:
  SteadyClock clock_;
  CountingTelemetry telemetry_;
  FakeBackend node_{clock_};
  rpc::Router router_{{node_.pipeline, clock_, telemetry_}, limits::answers_in_flight_bytes_max};
  std::unique_ptr<http::Server> server_;
};

}  // namespace aspen::net::interop
