// A server over a FakeBackend on a free loopback port, and a channel to it.
#pragma once

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "node/api/client_port.h"
#include "tests/api/fake_backend.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::net {

class ServerFixture : public ::testing::Test {
 protected:
  void SetUp() override {
    auto started = api::ClientPort::start(options, {service.pipeline, clock, telemetry});
    ASSERT_TRUE(started) << started.error().what;
    server = std::move(*started);
    channel = ::grpc::CreateChannel(address(), ::grpc::InsecureChannelCredentials());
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
