// aspen.v1.Actors: what it shows, and who may end an actor.
#include <gtest/gtest.h>

#include "aspen/v1/actors.grpc.pb.h"
#include "node/api/services/actors.h"
#include "tests/api/grpc/server_fixture.h"
#include "tests/support/temporary_folder.h"

namespace aspen::net {
namespace {

using ::grpc::StatusCode;

class FakeActors final : public services::Actors {
 public:
  [[nodiscard]] Result<std::vector<services::ActorLine>> tree(std::uint64_t root) const override {
    if (root > 2) return fail(Code::not_found, "none");
    services::ActorLine line;
    line.id = 2;
    line.parent = 1;
    line.name = "raft";
    line.type = "RaftActor";
    line.restarts = 3;
    line.depth = 4;
    line.mailbox_max = 5;
    line.worker = 6;
    line.state = services::ActorState::restarting;
    return std::vector<services::ActorLine>{line};
  }
  [[nodiscard]] Result<services::ActorLine> end(const services::ActorKey& key,
                                                services::EndAs how) override {
    ended.emplace_back(key, how);
    return tree(0)->front();
  }
  void top(const services::TopOptions& wanted,
           Done<std::vector<services::ActorWork>> done) override {
    asked = wanted;
    done(std::vector<services::ActorWork>{{tree(0)->front(), 8, std::chrono::microseconds(9)}});
  }
  void inspect(const services::ActorKey& key, Done<services::ActorDetail> done) override {
    if (key == services::ActorKey(std::string("nobody")))
      return done(fail(Code::not_found, "none"));
    services::ActorDetail detail{tree(0)->front(), std::nullopt};
    detail.line.last_failure = Error{Code::corrupt, "a test"};
    if (key != services::ActorKey(std::string("silent"))) {
      detail.says.emplace();
      detail.says->handled = {{"Tick", 3}, {"Tock", 0}};
      detail.says->bounds = {{"messages", 4, 5}};
      detail.says->waits_for = {17};
      detail.says->description.show("term", 6);
    }
    done(std::move(detail));
  }
  services::TopOptions asked;
  std::vector<std::pair<services::ActorKey, services::EndAs>> ended;
};

class ActorsServiceTest : public ServerFixture {
 protected:
  void SetUp() override {
    options.control_socket = folder.path() + "/control.sock";
    auto started = api::ClientPort::start(
        options, {service.pipeline, clock, telemetry, nullptr, nullptr, &actors});
    ASSERT_TRUE(started) << started.error().what;
    server = std::move(*started);
    remote = stub_to(address());
    local = stub_to("unix:" + options.control_socket);
  }
  static std::unique_ptr<aspen::v1::Actors::Stub> stub_to(const std::string& where) {
    return aspen::v1::Actors::NewStub(
        ::grpc::CreateChannel(where, ::grpc::InsecureChannelCredentials()));
  }
  static ::grpc::Status kill(aspen::v1::Actors::Stub& stub, const aspen::v1::KillRequest& request) {
    ::grpc::ClientContext context;
    aspen::v1::KillResponse response;
    return stub.Kill(&context, request, &response);
  }
  static aspen::v1::KillRequest kill_request(const std::string& name) {
    aspen::v1::KillRequest request;
    request.mutable_actor()->set_name(name);
    request.set_how(aspen::v1::KillRequest::HOW_FAIL);
    return request;
  }

  support::TemporaryFolder folder;
  FakeActors actors;
  std::unique_ptr<aspen::v1::Actors::Stub> remote;
  std::unique_ptr<aspen::v1::Actors::Stub> local;
};

TEST_F(ActorsServiceTest, TheTreeIsShownOnEveryPort) {
  service.node_view.self.id = NodeId(7);
  for (const auto* stub : {&remote, &local}) {
    ::grpc::ClientContext context;
    aspen::v1::TreeResponse response;
    ASSERT_TRUE((*stub)->Tree(&context, {}, &response).ok());
    EXPECT_EQ(response.node_id(), 7U);
    ASSERT_EQ(response.actors_size(), 1);
    const aspen::v1::Actor& actor = response.actors(0);
    EXPECT_EQ(actor.id(), 2U);
    EXPECT_EQ(actor.parent(), 1U);
    EXPECT_EQ(actor.name(), "raft");
    EXPECT_EQ(actor.kind(), "RaftActor");
    EXPECT_EQ(actor.state(), aspen::v1::ACTOR_STATE_RESTARTING);
    EXPECT_EQ(actor.restarts(), 3U);
    EXPECT_EQ(actor.mailbox(), 4U);
    EXPECT_EQ(actor.mailbox_max(), 5U);
    EXPECT_EQ(actor.worker(), 6U);
  }
  ::grpc::ClientContext context;
  aspen::v1::TreeRequest request;
  aspen::v1::TreeResponse response;
  request.set_root(99);
  EXPECT_EQ(remote->Tree(&context, request, &response).error_code(), StatusCode::NOT_FOUND);
}

// A tree that heals is when one looks: a replica that does not answer does not hide it.
TEST_F(ActorsServiceTest, TheTreeDoesNotWaitForAReplicaThatDoesNotAnswer) {
  service.on_view = [](const pipeline::Done<pipeline::NodeView>& done) {
    done(refusal<pipeline::NodeView>(Error{Code::timed_out, "no answer in time"}));
  };
  ::grpc::ClientContext context;
  aspen::v1::TreeResponse response;
  ASSERT_TRUE(remote->Tree(&context, {}, &response).ok());
  EXPECT_EQ(response.actors_size(), 1);
  EXPECT_EQ(response.node_id(), 0U);
}

TEST_F(ActorsServiceTest, TheBusiestAreFoundAsAskedAndWithinTenSeconds) {
  const auto top = [this](const aspen::v1::TopRequest& request, aspen::v1::TopResponse& response) {
    ::grpc::ClientContext context;
    return remote->Top(&context, request, &response).error_code();
  };
  aspen::v1::TopRequest request;
  aspen::v1::TopResponse response;
  ASSERT_EQ(top(request, response), StatusCode::OK);
  EXPECT_EQ(response.interval_milliseconds(), 1000U);
  EXPECT_EQ(response.actors(0).messages(), 8U);
  EXPECT_EQ(response.actors(0).busy_nanoseconds(), 9000U);
  request.set_order(aspen::v1::TopRequest::ORDER_MAILBOX);
  request.set_interval_milliseconds(10'000);
  ASSERT_EQ(top(request, response), StatusCode::OK);
  EXPECT_EQ(actors.asked.by, services::ActorOrder::mailbox);
  request.set_interval_milliseconds(10'001);
  EXPECT_EQ(top(request, response), StatusCode::INVALID_ARGUMENT);
}

TEST_F(ActorsServiceTest, AnActorIsShownWithWhatItSaysOrWithoutIfItIsSilent) {
  const auto inspect = [this](const std::string& name, aspen::v1::InspectResponse& response) {
    ::grpc::ClientContext context;
    aspen::v1::InspectRequest request;
    request.mutable_actor()->set_name(name);
    return remote->Inspect(&context, request, &response).error_code();
  };
  aspen::v1::InspectResponse response;
  ASSERT_EQ(inspect("raft", response), StatusCode::OK);
  EXPECT_TRUE(response.answered());
  EXPECT_EQ(response.handled_total().size(), 1U);
  EXPECT_EQ(response.lanes(0).waiting_max(), 5U);
  EXPECT_EQ(response.waits_for(0), 17U);
  EXPECT_EQ(response.fields(0).value(), "6");
  EXPECT_EQ(response.last_failure(), "a test");
  ASSERT_EQ(inspect("silent", response), StatusCode::OK);
  EXPECT_FALSE(response.answered());
  EXPECT_EQ(inspect("nobody", response), StatusCode::NOT_FOUND);
}

TEST_F(ActorsServiceTest, AnActorIsEndedThroughTheControlSocketAlone) {
  EXPECT_EQ(kill(*remote, kill_request("raft")).error_code(), StatusCode::PERMISSION_DENIED);
  EXPECT_TRUE(actors.ended.empty());
  EXPECT_TRUE(kill(*local, kill_request("raft")).ok());
  ASSERT_EQ(actors.ended.size(), 1U);
  EXPECT_EQ(actors.ended[0].first, services::ActorKey(std::string("raft")));
  EXPECT_EQ(actors.ended[0].second, services::EndAs::failed);
}

TEST_F(ActorsServiceTest, AKillSaysWhomAndHow) {
  aspen::v1::KillRequest nobody = kill_request("raft");
  nobody.clear_actor();
  EXPECT_EQ(kill(*local, nobody).error_code(), StatusCode::INVALID_ARGUMENT);
  aspen::v1::KillRequest somehow = kill_request("raft");
  somehow.clear_how();
  EXPECT_EQ(kill(*local, somehow).error_code(), StatusCode::INVALID_ARGUMENT);
  EXPECT_TRUE(actors.ended.empty());
}

}  // namespace
}  // namespace aspen::net
