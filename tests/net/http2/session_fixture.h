// A Session without a socket: the client is played by nghttp2, the node by a FakeService, the time
// by the test.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "etcd/rpc.pb.h"
#include "node/api/services/client_services.h"
#include "node/net/http2/session.h"
#include "tests/api/grpc/fake_service.h"
#include "tests/contract/counting_telemetry.h"
#include "tests/net/http2/wire_client.h"

namespace aspen::net::http2 {

class KeptDeeds final : public Deeds {
 public:
  void post(Deed deed) override { kept.push_back(deed); }
  std::vector<Deed> kept;
};

class SessionFixture : public testing::Test {
 protected:
  static constexpr const char* range_path = "/etcdserverpb.KV/Range";
  static constexpr const char* renew_path = "/etcdserverpb.Lease/LeaseKeepAlive";

  SessionFixture() {
    service.on_range = [this](kv::RangeRequest request, pipeline::Caller caller, auto done) {
      keys.push_back(request.key);
      deadline = caller.deadline;
      kv::RangeResponse body;
      body.kvs.push_back({request.key, 1, 1, 1, std::string(value_bytes, 'v'), 0});
      done(reply(std::move(body)));
    };
    service.on_renew_lease = [this](kv::LeaseId lease, pipeline::Caller, auto done) {
      renewed.push_back(lease);
      done(reply(kv::LeaseRenewal{}));
    };
    open();
  }
  ~SessionFixture() override {
    session.reset();
    perform();
    EXPECT_EQ(calls.open, 0U) << "a call was not let go";
    EXPECT_EQ(calls.held_bytes, 0U);
  }
  void open(std::uint32_t window_bytes = 65'535, bool reads = true) {
    client = std::make_unique<WireClient>(window_bytes, reads);
    session.emplace(Home{methods, calls, nullptr, [] {}}, now);
  }
  void perform() {
    while (!deeds.kept.empty()) {
      for (const Deed& deed : std::exchange(deeds.kept, {})) deed.call->perform(deed.kind);
    }
  }
  // Until nobody has anything to say any more. Nobody says more than `step_bytes` at a time.
  void exchange(std::size_t step_bytes = SIZE_MAX) {
    for (bool quiet = false; !quiet;) {
      const std::string said = client->produce();
      for (std::size_t at = 0; at < said.size(); at += std::min(step_bytes, said.size())) {
        session->receive(std::string_view(said).substr(at, step_bytes), now);
      }
      perform();
      std::string answered;
      while (session->produce(answered, SIZE_MAX)) perform();
      client->receive(answered);
      quiet = said.empty() && answered.empty() && deeds.kept.empty();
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
    if (answer.body.size() < message_prefix_bytes) return "no message";
    EXPECT_TRUE(response.ParseFromString(answer.body.substr(message_prefix_bytes)));
    return response.kvs_size() == 1 ? response.kvs(0).key() : "not one pair";
  }
  const WireClient::Answer& answer(std::int32_t stream) { return client->answers[stream]; }
  bool sent_away_for(const std::string& why) const {
    return !client->farewells.empty() && client->farewells.back().text == why &&
           client->farewells.back().code == NGHTTP2_ENHANCE_YOUR_CALM;
  }

  SteadyClock clock;
  CountingTelemetry telemetry;
  FakeService service{clock};
  services::ClientServices served{{.version = "9.8.7", .reflection = services::Reflection::on},
                                  {service, clock, telemetry}};
  const Methods methods{served.methods()};
  KeptDeeds deeds;
  Calls calls{deeds};
  Instant now = clock.now();
  std::size_t value_bytes = 1;
  std::vector<std::string> keys;
  std::vector<kv::LeaseId> renewed;
  Instant deadline;
  std::optional<Session> session;
  std::unique_ptr<WireClient> client;
};

}  // namespace aspen::net::http2
