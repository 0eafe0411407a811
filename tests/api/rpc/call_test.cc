// Calls, routes and the pipeline behind them, with a transport that the test plays.
#include "node/api/rpc/call.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/api/rpc/call_handler.h"
#include "node/api/services/client_services.h"
#include "node/api/services/handler.h"
#include "node/api/services/range_stream.h"
#include "tests/api/fake_backend.h"
#include "tests/api/manual_executor.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::rpc {
namespace {

using net::reply;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;

std::string path_of(const pipeline::Operation& row) {
  return "/" + std::string(row.service).append("/").append(row.method);
}

class Calls : public ::testing::Test, protected CallTransport {
 protected:
  ~Calls() override {
    detach();
    EXPECT_EQ(executor.holds(), 0U);
  }
  void start(const std::string& path, const std::string& request = {}, CallMetadata metadata = {}) {
    detach();
    end.reset();
    call =
        &Call::start({*served.router().find(path), *this, executor}, std::move(metadata), request);
    executor.run();
  }
  void detach() {
    if (call != nullptr) std::exchange(call, nullptr)->on_detached();
    executor.run();
  }
  void send(const google::protobuf::MessageLite& request) {
    call->on_request(request.SerializeAsString());
    executor.run();
  }
  void take_message() {
    call->on_written();
    executor.run();
  }

  void read_next() override {}
  void write(MessageView message) override {
    messages.emplace_back();
    for (const Bytes& part : message) messages.back().append(part.view());
  }
  void write_part(MessageView part, std::size_t) override { write(part); }
  void finish(const Status& status, std::optional<MessageView> response) override {
    if (response) write(*response);
    end = status;
  }

  SteadyClock clock;
  CountingTelemetry telemetry;
  net::FakeBackend backend{clock};
  services::ClientServices served{{.version = "9.8.7", .reflection = services::Reflection::on},
                                  {backend.pipeline, clock, telemetry}};
  net::ManualExecutor executor;
  Call* call = nullptr;
  std::vector<std::string> messages;
  std::optional<Status> end;
};

TEST_F(Calls, ACallLastsUntilBothSidesHaveLetGo) {
  pipeline::Done<kv::PutResponse> waiting;
  backend.on_put = [&](auto, auto, auto done) { waiting = std::move(done); };
  start("/etcdserverpb.KV/Put");
  const std::weak_ptr<Call> alive = call->weak_from_this();
  detach();
  EXPECT_EQ(executor.holds(), 0U) << "the server need not wait for the result";
  EXPECT_EQ(telemetry.value("aspen_grpc_server_handled_total grpc_service=etcdserverpb.KV "
                            "grpc_method=Put grpc_code=Canceled"),
            1);
  EXPECT_FALSE(alive.expired());
  std::exchange(waiting, nullptr)(reply(kv::PutResponse{}));
  EXPECT_TRUE(alive.expired());
  EXPECT_TRUE(executor.idle());
  EXPECT_TRUE(messages.empty());
}

TEST_F(Calls, AMalformedRequestIsRejectedWithItsReason) {
  start("/etcdserverpb.KV/Put", "\x0a\xff");
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, StatusCode::invalid_argument);
  EXPECT_EQ(end->text, "malformed request");
}

// The request's memory is the transport's, which reuses it before the node has answered.
TEST_F(Calls, ARequestOutlivesTheCheckForALeader) {
  pipeline::Done<pipeline::NodeView> asked;
  backend.on_view = [&](auto done) { asked = std::move(done); };
  std::string key;
  backend.on_put = [&](const kv::PutRequest& request, auto, auto done) {
    key = request.key;
    done(reply(kv::PutResponse{}));
  };
  etcdserverpb::PutRequest request;
  request.set_key(std::string(100, 'k'));
  start("/etcdserverpb.KV/Put", request.SerializeAsString(), {.requires_leader = true});
  EXPECT_FALSE(end);
  pipeline::NodeView view;
  view.raft.soft.leader = NodeId(1);
  asked(reply(std::move(view)));
  executor.run();
  EXPECT_EQ(key, request.key());
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, StatusCode::ok);
}

TEST_F(Calls, EveryRowHasAHandlerAndEveryDeclaredMethodHasARow) {
  std::set<std::string> names;
  for (const pipeline::Operation& row : pipeline::operations()) {
    EXPECT_NE(served.router().find(path_of(row)), nullptr) << path_of(row);
    names.emplace(row.service);
  }
  names.erase(std::string(pipeline::old_reflection_service));
  for (const std::string& name : names) {
    const auto* schema =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    ASSERT_NE(schema, nullptr) << name;
    for (int i = 0; i < schema->method_count(); ++i) {
      const auto& method = *schema->method(i);
      const pipeline::Operation* row = pipeline::find_operation(name, method.name());
      ASSERT_NE(row, nullptr) << method.full_name();
      EXPECT_EQ(row->streams(), method.server_streaming()) << method.full_name();
      EXPECT_EQ(row->shape == pipeline::Shape::bidi, method.client_streaming());
    }
  }
}

// Goal: a check on every request is one stage, and no operation gets around it.
TEST_F(Calls, OneStageRejectsEveryOperation) {
  std::vector<const pipeline::Operation*> seen;
  backend.extra_stage = [&seen](const auto&, pipeline::RequestContext& context) -> Result<void> {
    seen.push_back(context.operation);
    return fail(Code::permission_denied, "etcdserver: permission denied");
  };
  for (const pipeline::Operation& row : pipeline::operations()) {
    seen.clear();
    start(path_of(row));
    ASSERT_TRUE(end) << path_of(row);
    EXPECT_EQ(end->code, StatusCode::permission_denied) << path_of(row);
    EXPECT_EQ(seen, std::vector{&row}) << path_of(row);
  }
  EXPECT_TRUE(messages.empty());
}

struct CountedWatches final : WatchStream {
  void create(WatchSpec spec) override { refusals.push_back(spec.refusal.code); }
  void cancel(WatchId) override {}
  void ask_progress() override {}
  void taken(std::size_t) override {}
  std::vector<Code> refusals;  // of each watch
};

TEST_F(Calls, EachWatchOfAStreamPassesTheStagesWithItsPrincipal) {
  const auto watches = std::make_shared<CountedWatches>();
  backend.on_watch = [&](auto, auto done) { done(reply(std::shared_ptr<WatchStream>(watches))); };
  backend.extra_stage = [](const auto& request, const auto& context) -> Result<void> {
    const auto* watch = pipeline::request_as<pipeline::CreateWatch>(request);
    if (watch == nullptr || watch->spec.key == context.principal.name()) return {};
    return fail(Code::permission_denied, "etcdserver: permission denied");
  };
  const ClientInfo client{"a:1", false, CertificateNames{"alice", {}}};
  start("/etcdserverpb.Watch/Watch", {}, {{.client = std::make_shared<ClientInfo>(client)}});
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key("alice");
  send(request);
  EXPECT_FALSE(end);
  request.mutable_create_request()->set_key("bob");
  send(request);
  EXPECT_FALSE(end) << "as in etcd, a refusal cancels one watch and not the stream";
  EXPECT_EQ(watches->refusals, (std::vector{Code::ok, Code::permission_denied}));
}

TEST_F(Calls, EachRenewalOfAStreamPassesTheStages) {
  backend.on_renew_lease = [](auto id, auto, auto done) { done(reply(kv::LeaseRenewal{id, 5})); };
  backend.extra_stage = [](const auto& request, const auto&) -> Result<void> {
    const auto* renew = pipeline::request_as<pipeline::RenewLease>(request);
    if (renew == nullptr || renew->id == 1) return {};
    return fail(Code::permission_denied, "etcdserver: permission denied");
  };
  start("/etcdserverpb.Lease/LeaseKeepAlive");
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(1);
  send(request);
  take_message();
  request.set_id(2);
  send(request);
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, StatusCode::permission_denied);
  EXPECT_EQ(messages.size(), 1U);
}

TEST_F(Calls, ARangeStreamReadsNoFurtherThanItsClient) {
  std::size_t reads = 0;
  backend.on_range_part = [&reads](auto, auto, auto done) {
    kv::KeyValue pair;
    pair.key = std::to_string(++reads);
    done(reply(kv::RangeResponse{42, {pair}, reads < 5, 1}));
  };
  etcdserverpb::RangeRequest request;
  request.set_key("0");
  request.set_range_end("9");
  start("/etcdserverpb.KV/RangeStream", request.SerializeAsString());
  EXPECT_EQ(reads, services::RangeStream::parts_ahead_max);
  take_message();
  EXPECT_EQ(reads, services::RangeStream::parts_ahead_max + 1);
  while (!end) take_message();
  EXPECT_EQ(messages.size(), 5U);
  EXPECT_EQ(end->code, StatusCode::ok);
}

TEST_F(Calls, AStopEndsStreams) {
  backend.on_watch = [](auto, auto) {};
  start("/etcdserverpb.Watch/Watch");
  served.stop();
  executor.run();
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, StatusCode::unavailable);
}

// However slowly the client takes the previous message.
TEST_F(Calls, AHealthWatchHearsOfTheStopBeforeItsEnd) {
  backend.node_health = {true, true, ""};
  start("/grpc.health.v1.Health/Watch");
  ASSERT_EQ(messages.size(), 1U);
  served.stop();
  executor.run();
  EXPECT_EQ(messages.size(), 1U);
  take_message();
  ASSERT_EQ(messages.size(), 2U);
  EXPECT_NE(messages[0], messages[1]);
  EXPECT_FALSE(end);
  take_message();
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, StatusCode::unavailable);
}

TEST(GrpcTimeout, HasAUnitAndAtMostEightDigits) {
  EXPECT_EQ(parse_timeout("250m"), milliseconds(250));
  EXPECT_EQ(parse_timeout("0n"), nanoseconds(0));
  EXPECT_EQ(parse_timeout("2H"), hours(2));
  EXPECT_EQ(parse_timeout("99999999H"), hours(24 * 365));
  for (const char* wrong : {"", "5", "S", "5s", "-5S", "5 S", "123456789S", "1.5S"}) {
    EXPECT_FALSE(parse_timeout(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace aspen::rpc
