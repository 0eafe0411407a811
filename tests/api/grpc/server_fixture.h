// A server over a FakeBackend on a free loopback port, and a channel to it.
#pragma once

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/api/client_port.h"
#include "tests/api/fake_backend.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::net {

// ThreadSanitizer cannot see that gRPC's own threads send a request after the test has made it. The
// backend takes its lock for each request, so taking it here shows that order.
class BackendLocker final : public ::grpc::experimental::ClientInterceptorFactoryInterface {
 public:
  explicit BackendLocker(FakeBackend& backend) : backend_(backend) {}
  ::grpc::experimental::Interceptor* CreateClientInterceptor(
      ::grpc::experimental::ClientRpcInfo*) override {
    backend_.change_view([](const pipeline::NodeView&) {});
    return nullptr;
  }

 private:
  FakeBackend& backend_;
};

class ServerFixture : public ::testing::Test {
 protected:
  void SetUp() override {
    auto started = api::ClientPort::start(options, {service.pipeline, clock, telemetry});
    ASSERT_TRUE(started) << started.error().what;
    server = std::move(*started);
    std::vector<std::unique_ptr<::grpc::experimental::ClientInterceptorFactoryInterface>> hooks;
    hooks.push_back(std::make_unique<BackendLocker>(service));
    channel = ::grpc::experimental::CreateCustomChannelWithInterceptors(
        address(), ::grpc::InsecureChannelCredentials(), {}, std::move(hooks));
  }
  [[nodiscard]] std::string address() const {
    return "127.0.0.1:" + std::to_string(server->listening_ports().at(0));
  }

  // Before SetUp().
  api::ClientPort::Options options{{"127.0.0.1:0"}, services::Reflection::off, "9.8.7"};
  SteadyClock clock;
  CountingTelemetry telemetry;
  FakeBackend service{clock};
  std::unique_ptr<api::ClientPort> server;
  std::shared_ptr<::grpc::Channel> channel;
};

}  // namespace aspen::net
