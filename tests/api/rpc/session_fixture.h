// A Http2Session without a socket: the client is played by nghttp2, the node by a FakeBackend, the
// time by the test.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "etcd/rpc.pb.h"
#include "node/api/rpc/message_reader.h"
#include "node/api/services/client_services.h"
#include "node/net/http/http2_session.h"
#include "tests/api/fake_backend.h"
#include "tests/api/manual_executor.h"
#include "tests/api/rpc/wire_client.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::net::http {

class SessionFixture : public testing::Test {
 protected:
  static constexpr const char* range_path = "/etcdserverpb.KV/Range";
  static constexpr const char* renew_path = "/etcdserverpb.Lease/LeaseKeepAlive";

  SessionFixture() {
    service.on_range = [this](const kv::RangeRequest& request,
                              const pipeline::RequestContext& caller, auto done) {
      keys.push_back(request.key);
      deadline = caller.deadline;
      kv::RangeResponse body;
      body.kvs.push_back({request.key, 1, 1, 1, std::string(value_bytes, 'v'), 0});
      done(reply(std::move(body)));
    };
    service.on_renew_lease = [this](kv::LeaseId lease, const pipeline::RequestContext&, auto done) {
      renewed.push_back(lease);
      done(reply(kv::LeaseRenewal{}));
    };
    open();
  }
  ~SessionFixture() override {
    session.reset();
    executor.run();
    EXPECT_EQ(executor.holds(), 0U) << "a call was not let go";
    EXPECT_EQ(state.held_bytes->load(), 0U);
  }
  void open(std::uint32_t window_bytes = 65'535, bool reads = true) {
    client = std::make_unique<WireClient>(window_bytes, reads);
    session.emplace(ConnectionState{state, nullptr, [] {}}, now);
  }
  // Until nobody has anything to say any more. Nobody says more than `step_bytes` at a time.
  void exchange(std::size_t step_bytes = SIZE_MAX) {
    for (bool quiet = false; !quiet;) {
      const std::string said = client->produce();
      for (std::size_t at = 0; at < said.size(); at += std::min(step_bytes, said.size())) {
        session->receive(std::string_view(said).substr(at, step_bytes), now);
      }
      executor.run();
      std::string answered;
      while (session->produce(answered, SIZE_MAX)) executor.run();
      client->receive(answered);
      quiet = said.empty() && answered.empty() && executor.idle();
    }
  }
  static std::string range_request(const std::string& key) {
    etcdserverpb::RangeRequest request;
    request.set_key(key);
    return framed(request.SerializeAsString());
  }
  static std::string renewal(std::int64_t lease) {
    etcdserverpb::LeaseKeepAliveRequest request;
    request.set_id(lease);
    return framed(request.SerializeAsString());
  }
  static std::string key_in(const WireClient::Answer& answer) {
    etcdserverpb::RangeResponse response;
    if (answer.body.size() < rpc::message_prefix_bytes) return "no message";
    EXPECT_TRUE(response.ParseFromString(answer.body.substr(rpc::message_prefix_bytes)));
    return response.kvs_size() == 1 ? response.kvs(0).key() : "not one pair";
  }
  const WireClient::Answer& answer(std::int32_t stream) { return client->answers[stream]; }
  bool sent_away_for(const std::string& why) const {
    return !client->farewells.empty() && client->farewells.back().text == why &&
           client->farewells.back().code == NGHTTP2_ENHANCE_YOUR_CALM;
  }

  SteadyClock clock;
  CountingTelemetry telemetry;
  FakeBackend service{clock};
  services::ClientServices served{{.version = "9.8.7", .reflection = services::Reflection::on},
                                  {service.pipeline, clock, telemetry}};
  ManualExecutor executor;
  ServerState state{served.router(), executor};
  Instant now = clock.now();
  std::size_t value_bytes = 1;
  std::vector<std::string> keys;
  std::vector<kv::LeaseId> renewed;
  Instant deadline;
  std::optional<Http2Session> session;
  std::unique_ptr<WireClient> client;
};

}  // namespace aspen::net::http
