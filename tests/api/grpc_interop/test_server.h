// The product's server with another table: the test service at an address.
//
// Thread: one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/api/services/open_streams.h"
#include "node/api/services/served_method.h"
#include "node/net/http2/methods.h"
#include "node/net/http2/server_loop.h"
#include "node/net/tcp/accept_loop.h"
#include "tests/api/grpc/fake_service.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::net::interop {

class TestServer {
 public:
  // `address`: host:port; port 0 is any free one. It has to be free.
  explicit TestServer(const std::string& address);
  ~TestServer();
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

 private:
  SteadyClock clock_;
  CountingTelemetry telemetry_;
  FakeService node_{clock_};
  services::OpenStreams streams_{node_};
  services::Shared shared_;
  std::vector<std::unique_ptr<services::ServedMethod>> served_;
  std::unique_ptr<http2::Methods> methods_;
  std::uint16_t port_ = 0;
  std::unique_ptr<http2::ServerLoop> loop_;
  std::unique_ptr<tcp::AcceptLoop> accepting_;  // last: it hands connections to the loop
};

}  // namespace aspen::net::interop
