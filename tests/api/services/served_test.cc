// What every server does alike, with a server that is carried by hand.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/api/services/client_services.h"
#include "node/api/services/messages.h"
#include "node/api/services/served_call.h"
#include "node/api/services/served_stream.h"
#include "tests/api/grpc/fake_service.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::services {
namespace {

using net::refusal;
using net::reply;
using pipeline::StatusCode;

using Metadata = std::map<std::string, std::string, std::less<>>;

class Head final : public CallHead {
 public:
  explicit Head(Metadata metadata = {}) : metadata_(std::move(metadata)) {}
  [[nodiscard]] std::optional<std::string_view> metadata(std::string_view name) const override {
    const auto found = metadata_.find(name);
    if (found == metadata_.end()) return std::nullopt;
    return found->second;
  }
  [[nodiscard]] std::optional<Duration> time_left() const override { return std::nullopt; }
  [[nodiscard]] std::shared_ptr<const pipeline::Connection> connection() const override {
    return nullptr;
  }

 private:
  const Metadata metadata_;
};

// What a client would have seen.
struct Seen {
  std::vector<std::string> messages;
  std::optional<pipeline::Status> end;
  bool destroyed = false;
};

class HandCall final : public ServedCall {
 public:
  HandCall(ServedMethod& method, const CallHead& head, Seen& seen)
      : ServedCall(method, head), seen_(seen) {}
  ~HandCall() { seen_.destroyed = true; }
  using ServedCall::cancel;
  using ServedCall::let_go;
  using ServedCall::start;

  std::unique_ptr<HandCall> self;

 private:
  void send_answer(std::size_t size_bytes, const Write& write) override {
    std::string message(size_bytes, '\0');
    write(message.data());
    seen_.messages.push_back(std::move(message));
    seen_.end.emplace();
  }
  void send_refusal(const pipeline::Status& status) override { seen_.end = status; }
  void destroy() noexcept override { const auto last = std::move(self); }

  Seen& seen_;
};

// Messages wait until the client takes them.
class HandStream final : public ServedStream {
 public:
  HandStream(ServedMethod& method, const CallHead& head, Seen& seen)
      : ServedStream(method, head), seen_(seen) {}
  using ServedStream::begin;
  using ServedStream::cancel;
  using ServedStream::closed;
  using ServedStream::written;

 private:
  void start_read() override {}
  [[nodiscard]] bool start_write(const pipeline::StreamMessage& message) override {
    std::string whole;
    for (const Bytes& part : message) whole.append(part.view());
    seen_.messages.push_back(std::move(whole));
    return true;
  }
  void finish(const pipeline::Status& status) override { seen_.end = status; }

  Seen& seen_;
};

class CarriedByHand : public ::testing::Test {
 protected:
  ServedMethod& method(const std::string& path) {
    for (const auto& each : services.methods()) {
      if (path_of(each->method.name) == path) return *each;
    }
    ADD_FAILURE() << path;
    return *services.methods().front();
  }
  HandCall& open(const std::string& path, const CallHead& head = Head()) {
    auto call = std::make_unique<HandCall>(method(path), head, seen);
    HandCall& opened = *call;
    opened.self = std::move(call);
    return opened;
  }
  static void start(HandCall& call, const std::string& request) {
    const std::string_view whole(request);
    call.start({&whole, 1});
  }
  double handled(const std::string& labels) const {
    return telemetry.value("aspen_grpc_server_handled_total " + labels);
  }

  net::SteadyClock clock;
  CountingTelemetry telemetry;
  net::FakeService service{clock};
  ClientServices services{{"9.8.7"}, {service, clock, telemetry}};
  Seen seen;
};

TEST_F(CarriedByHand, ACallLastsUntilBothSidesHaveLetGo) {
  pipeline::Done<kv::PutResponse> waiting;
  service.on_put = [&](kv::PutRequest, pipeline::Caller, auto done) { waiting = std::move(done); };
  HandCall& call = open("/etcdserverpb.KV/Put");
  start(call, "");
  EXPECT_FALSE(seen.end);
  call.cancel();
  ASSERT_TRUE(seen.end);
  EXPECT_EQ(seen.end->code, StatusCode::cancelled);
  call.let_go();
  EXPECT_FALSE(seen.destroyed);
  waiting(reply(kv::PutResponse{}));
  EXPECT_TRUE(seen.destroyed);
  EXPECT_TRUE(seen.messages.empty());
}

TEST_F(CarriedByHand, AMalformedRequestIsRefusedWithItsReason) {
  HandCall& call = open("/etcdserverpb.KV/Put");
  start(call, "\x0a\xff");
  ASSERT_TRUE(seen.end);
  EXPECT_EQ(seen.end->code, StatusCode::invalid_argument);
  EXPECT_EQ(seen.end->text, "malformed request");
  call.let_go();
}

// The request's memory is the server's, which may need it before the node knows whether it has a
// leader.
TEST_F(CarriedByHand, ARequestOutlivesTheQuestionForALeader) {
  pipeline::Done<pipeline::NodeView> asked;
  service.on_view = [&](auto done) { asked = std::move(done); };
  std::string key;
  service.on_put = [&](kv::PutRequest request, pipeline::Caller, auto done) {
    key = request.key;
    done(reply(kv::PutResponse{}));
  };
  HandCall& call = open("/etcdserverpb.KV/Put", Head(Metadata{{"hasleader", "true"}}));
  {
    etcdserverpb::PutRequest request;
    request.set_key(std::string(100, 'k'));
    start(call, request.SerializeAsString());
  }
  EXPECT_FALSE(seen.end);
  pipeline::NodeView view;
  view.raft.soft.leader = NodeId(1);
  asked(reply(std::move(view)));
  EXPECT_EQ(key, std::string(100, 'k'));
  ASSERT_TRUE(seen.end);
  EXPECT_EQ(seen.end->code, StatusCode::ok);
  call.let_go();
}

TEST_F(CarriedByHand, EveryMethodThatAServiceDeclaresIsServed) {
  for (const auto& each : services.methods()) {
    EXPECT_FALSE(std::holds_alternative<pipeline::Unserved>(each->method.serve))
        << path_of(each->method.name);
  }
}

TEST_F(CarriedByHand, WhatNobodyServesIsUnimplemented) {
  ServedMethod& unserved = method("/aspen.v1.Actors/Inspect");
  unserved.method.serve = pipeline::Unserved{};
  const auto stream = std::make_shared<HandStream>(unserved, Head(), seen);
  stream->begin({});
  ASSERT_TRUE(seen.end);
  EXPECT_EQ(seen.end->code, StatusCode::unimplemented);
  EXPECT_EQ(handled("grpc_service=aspen.v1.Actors grpc_method=Inspect grpc_code=Unimplemented"), 1);
  stream->closed();
}

// A stream without a word on the stop is told the status of a node that stops.
TEST_F(CarriedByHand, AStopEndsStreams) {
  service.on_watch = [](auto, auto) {};
  const auto stream =
      std::make_shared<HandStream>(method("/etcdserverpb.Watch/Watch"), Head(), seen);
  stream->begin({});
  services.stop();
  ASSERT_TRUE(seen.end);
  EXPECT_EQ(seen.end->code, StatusCode::unavailable);
  stream->closed();
}

// However slowly the client takes what was said before.
TEST_F(CarriedByHand, AHealthWatchHearsOfTheStopBeforeItsEnd) {
  service.node_health = {true, true, ""};
  const auto stream =
      std::make_shared<HandStream>(method("/grpc.health.v1.Health/Watch"), Head(), seen);
  stream->begin({});
  ASSERT_EQ(seen.messages.size(), 1U);
  services.stop();
  EXPECT_EQ(seen.messages.size(), 1U);
  stream->written(true);
  ASSERT_EQ(seen.messages.size(), 2U);
  EXPECT_NE(seen.messages[0], seen.messages[1]);
  EXPECT_FALSE(seen.end);
  stream->written(true);
  ASSERT_TRUE(seen.end);
  EXPECT_EQ(seen.end->code, StatusCode::unavailable);
  stream->closed();
}

}  // namespace
}  // namespace aspen::services
