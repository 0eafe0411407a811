// etcd's services as a client sees them.
#include <grpcpp/grpcpp.h>

#include "etcd/rpc.grpc.pb.h"
#include "node/base/limits.h"
#include "tests/api/grpc/server_fixture.h"

namespace aspen::net {
namespace {

using etcdserverpb::PutRequest;
using etcdserverpb::PutResponse;
using ::grpc::StatusCode;

class EtcdServices : public ServerFixture {
 protected:
  void SetUp() override {
    ServerFixture::SetUp();
    kv = etcdserverpb::KV::NewStub(channel);
    maintenance = etcdserverpb::Maintenance::NewStub(channel);
    cluster = etcdserverpb::Cluster::NewStub(channel);
    service.on_put = [this](kv::PutRequest request, const pipeline::RequestContext& caller,
                            const pipeline::Done<kv::PutResponse>& done) {
      put_seen = std::move(request);
      put_deadline = caller.deadline;
      done(reply(kv::PutResponse{42, std::nullopt}));
    };
  }
  ::grpc::Status put(::grpc::ClientContext& context, std::size_t value_bytes = 1) {
    PutRequest request;
    request.set_key("k");
    request.set_value(std::string(value_bytes, 'v'));
    return kv->Put(&context, request, &put_response);
  }

  std::unique_ptr<etcdserverpb::KV::Stub> kv;
  std::unique_ptr<etcdserverpb::Maintenance::Stub> maintenance;
  std::unique_ptr<etcdserverpb::Cluster::Stub> cluster;
  kv::PutRequest put_seen;
  Instant put_deadline;
  PutResponse put_response;
};

TEST_F(EtcdServices, AnAnswerCarriesTheGatewaysHeader) {
  ::grpc::ClientContext context;
  const auto status = put(context);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(put_seen.key, "k");
  EXPECT_EQ(put_seen.value, "v");
  EXPECT_EQ(put_response.header().ShortDebugString(),
            "cluster_id: 193 member_id: 161 revision: 42 raft_term: 7");
}

TEST_F(EtcdServices, EachMethodReachesItsOwn) {
  service.on_range = [](const kv::RangeRequest& request, const pipeline::RequestContext&,
                        auto done) {
    kv::RangeResponse body;
    body.revision = 42;
    body.kvs.push_back({request.key, 1, 1, 1, "v", 0});
    body.count = 1;
    done(reply(std::move(body)));
  };
  service.on_delete_range = [](const kv::DeleteRangeRequest&, const pipeline::RequestContext&,
                               auto done) {
    done(reply(kv::DeleteRangeResponse{42, 3, {}}));
  };
  service.on_txn = [](const kv::TxnRequest&, const pipeline::RequestContext&, auto done) {
    done(reply(kv::TxnResponse{42, true, {}}));
  };
  service.on_compact = [](kv::CompactRequest, const pipeline::RequestContext&, auto done) {
    done(refusal<kv::CompactResponse>(
        Error{Code::compacted, "etcdserver: mvcc: required revision has been compacted"}));
  };
  etcdserverpb::RangeRequest range;
  range.set_key("r");
  etcdserverpb::RangeResponse ranged;
  ::grpc::ClientContext c1;
  ASSERT_TRUE(kv->Range(&c1, range, &ranged).ok());
  EXPECT_EQ(ranged.kvs(0).key(), "r");
  etcdserverpb::DeleteRangeResponse deleted;
  ::grpc::ClientContext c2;
  ASSERT_TRUE(kv->DeleteRange(&c2, {}, &deleted).ok());
  EXPECT_EQ(deleted.deleted(), 3);
  etcdserverpb::TxnResponse txn;
  ::grpc::ClientContext c3;
  ASSERT_TRUE(kv->Txn(&c3, {}, &txn).ok());
  EXPECT_TRUE(txn.succeeded());
  etcdserverpb::CompactionResponse compacted;
  ::grpc::ClientContext c4;
  const auto status = kv->Compact(&c4, {}, &compacted);
  EXPECT_EQ(status.error_code(), StatusCode::OUT_OF_RANGE);
  EXPECT_EQ(status.error_message(), "etcdserver: mvcc: required revision has been compacted");
}

// Goal: what is over etcd's limit reaches the service, which refuses it as etcd does, once all else
// about it is right; gRPC refuses what is far over.
TEST_F(EtcdServices, OnlyARequestFarOverTheLimitIsRefusedByGrpc) {
  ::grpc::ClientContext over;
  EXPECT_TRUE(put(over, limits::request_bytes_max).ok());
  ::grpc::ClientContext far_over;
  EXPECT_EQ(put(far_over, limits::grpc_message_bytes_max).error_code(),
            StatusCode::RESOURCE_EXHAUSTED);
}

TEST_F(EtcdServices, TheClientsDeadlineOnlyShortensTheServices) {
  ::grpc::ClientContext none;
  const Instant sent = clock.now();
  ASSERT_TRUE(put(none).ok());
  EXPECT_GT(put_deadline, sent + std::chrono::seconds(5));
  ::grpc::ClientContext shorter;
  shorter.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(5));
  ASSERT_TRUE(put(shorter).ok());
  EXPECT_LE(put_deadline, clock.now() + std::chrono::seconds(6));  // gRPC rounds up
  ::grpc::ClientContext longer;
  longer.set_deadline(std::chrono::system_clock::now() + std::chrono::hours(1000));
  ASSERT_TRUE(put(longer).ok());
  EXPECT_LE(put_deadline, clock.now() + std::chrono::seconds(7));
}

TEST_F(EtcdServices, AClientThatRequiresALeaderIsRefusedWithoutOne) {
  ::grpc::ClientContext without;
  without.AddMetadata("hasleader", "true");
  const auto status = put(without);
  EXPECT_EQ(status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_EQ(status.error_message(), "etcdserver: no leader");
  service.node_view.raft.soft.leader = NodeId(3);
  ::grpc::ClientContext with;
  with.AddMetadata("hasleader", "true");
  EXPECT_TRUE(put(with).ok());
}

TEST_F(EtcdServices, StatusSaysWhatTheNodeKnows) {
  auto& view = service.node_view;
  view.self.id = NodeId(0xa1);
  view.raft.soft.term = Term(7);
  view.raft.commit.index = Index(10);
  view.applied = Index(9);
  view.db_bytes = 4096;
  view.db_in_use_bytes = 1024;
  view.errors = {"the disk is full"};
  etcdserverpb::StatusResponse response;
  ::grpc::ClientContext context;
  ASSERT_TRUE(maintenance->Status(&context, {}, &response).ok());
  EXPECT_EQ(response.version(), "3.6.0");
  EXPECT_EQ(response.raftindex(), 10U);
  EXPECT_EQ(response.raftappliedindex(), 9U);
  EXPECT_EQ(response.dbsize(), 4096);
  EXPECT_EQ(response.dbsizeinuse(), 1024);
  ASSERT_EQ(response.errors_size(), 2);
  EXPECT_EQ(response.errors(0), "etcdserver: no leader");
  EXPECT_EQ(response.errors(1), "the disk is full");
}

TEST_F(EtcdServices, HashesAndAlarmsAnswer) {
  service.on_hash_kv = [](std::int64_t revision, const pipeline::RequestContext&, auto done) {
    done(reply(kv::HashKvResponse{42, 77, -1, revision}));
  };
  service.hash_result.hash = 78;
  etcdserverpb::HashKVRequest request;
  request.set_revision(5);
  etcdserverpb::HashKVResponse hash_kv;
  ::grpc::ClientContext c1;
  ASSERT_TRUE(maintenance->HashKV(&c1, request, &hash_kv).ok());
  EXPECT_EQ(hash_kv.hash(), 77U);
  EXPECT_EQ(hash_kv.compact_revision(), -1);
  EXPECT_EQ(hash_kv.hash_revision(), 5);
  etcdserverpb::HashResponse hash;
  ::grpc::ClientContext c2;
  ASSERT_TRUE(maintenance->Hash(&c2, {}, &hash).ok());
  EXPECT_EQ(hash.hash(), 78U);
  etcdserverpb::AlarmResponse alarms;
  ::grpc::ClientContext c3;
  ASSERT_TRUE(maintenance->Alarm(&c3, {}, &alarms).ok());
  EXPECT_EQ(alarms.alarms_size(), 0);
}

// Goal: alarms are asked for, raised and ended as etcd's clients do it, and refused where no alarm
// is named.
TEST_F(EtcdServices, AlarmsAreRaisedListedAndEnded) {
  std::vector<kv::Alarm> raised{{NodeId(5), kv::AlarmKind::no_space}, {{}, kv::AlarmKind::corrupt}};
  std::optional<kv::AlarmRequest> asked;
  service.on_alarms = [&](auto done) { done(reply(kv::AlarmsResponse{42, raised})); };
  service.on_set_alarm = [&](kv::AlarmRequest request, const pipeline::RequestContext&, auto done) {
    asked = request;
    done(reply(kv::AlarmsResponse{42, {request.alarm}}));
  };
  using Request = etcdserverpb::AlarmRequest;
  const auto ask = [this](Request::AlarmAction action, int type) {
    Request request;
    request.set_action(action);
    request.set_memberid(5);
    request.set_alarm(static_cast<etcdserverpb::AlarmType>(type));
    etcdserverpb::AlarmResponse response;
    ::grpc::ClientContext context;
    const auto status = maintenance->Alarm(&context, request, &response);
    EXPECT_EQ(status.ok(), response.has_header());
    std::string text = std::to_string(status.error_code());
    for (const auto& alarm : response.alarms()) text += ", " + alarm.ShortDebugString();
    return text;
  };
  EXPECT_EQ(ask(Request::GET, etcdserverpb::NONE), "0, memberID: 5 alarm: NOSPACE, alarm: CORRUPT");
  EXPECT_EQ(ask(Request::GET, etcdserverpb::NOSPACE), "0, memberID: 5 alarm: NOSPACE");
  EXPECT_EQ(ask(Request::GET, 7), "0");
  EXPECT_EQ(ask(Request::ACTIVATE, etcdserverpb::NONE), "0");
  EXPECT_EQ(ask(Request::DEACTIVATE, etcdserverpb::NONE), "0");
  EXPECT_EQ(asked, std::nullopt);
  const kv::Alarm alarm{NodeId(5), kv::AlarmKind::corrupt};
  EXPECT_EQ(ask(Request::ACTIVATE, etcdserverpb::CORRUPT), "0, memberID: 5 alarm: CORRUPT");
  EXPECT_EQ(asked, (kv::AlarmRequest{true, alarm}));
  EXPECT_EQ(ask(Request::DEACTIVATE, etcdserverpb::CORRUPT), "0, memberID: 5 alarm: CORRUPT");
  EXPECT_EQ(asked, (kv::AlarmRequest{false, alarm}));
  EXPECT_EQ(ask(static_cast<Request::AlarmAction>(9), etcdserverpb::CORRUPT),
            std::to_string(StatusCode::INVALID_ARGUMENT));
}

// Goal: tools find an alarm in the status by etcd's words.
TEST_F(EtcdServices, TheStatusNamesAlarmsAsEtcdDoes) {
  service.node_view.raft.soft.leader = NodeId(5);
  service.node_view.alarms = {{NodeId(5), kv::AlarmKind::no_space}, {{}, kv::AlarmKind::corrupt}};
  etcdserverpb::StatusResponse response;
  ::grpc::ClientContext context;
  ASSERT_TRUE(maintenance->Status(&context, {}, &response).ok());
  ASSERT_EQ(response.errors_size(), 2);
  EXPECT_EQ(response.errors(0), "memberID:5 alarm:NOSPACE");
  EXPECT_EQ(response.errors(1), "alarm:CORRUPT");
}

// Goal: clients that were given a user and a password go on without a token.
TEST_F(EtcdServices, AuthenticationIsNotEnabledInEtcdsWords) {
  const auto auth = etcdserverpb::Auth::NewStub(channel);
  etcdserverpb::AuthenticateResponse token;
  ::grpc::ClientContext c1;
  const auto status = auth->Authenticate(&c1, {}, &token);
  EXPECT_EQ(status.error_code(), StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(status.error_message(), "etcdserver: authentication is not enabled");
  etcdserverpb::AuthStatusResponse said;
  ::grpc::ClientContext c2;
  ASSERT_TRUE(auth->AuthStatus(&c2, {}, &said).ok());
  EXPECT_FALSE(said.enabled());
  EXPECT_EQ(said.authrevision(), 1U);
  EXPECT_EQ(said.header().member_id(), 161U);
  etcdserverpb::AuthUserAddResponse added;
  ::grpc::ClientContext c3;
  EXPECT_EQ(auth->UserAdd(&c3, {}, &added).error_message(), "etcdserver: user name is empty");
}

// Goal: a client that compares the leader with the member that answers finds none here.
TEST_F(EtcdServices, ANodeWithoutAClusterIsNotItsOwnLeader) {
  service.node_view.self.incarnation = {7, 9};
  service.on_view = [this](const pipeline::Done<pipeline::NodeView>& done) {
    done(pipeline::Reply<pipeline::NodeView>{{}, service.node_view});
  };
  etcdserverpb::StatusResponse response;
  ::grpc::ClientContext context;
  ASSERT_TRUE(maintenance->Status(&context, {}, &response).ok());
  EXPECT_EQ(response.leader(), 0U);
  EXPECT_NE(response.header().member_id(), 0U);
}

// Goal: of several endpoints etcd's client for Go tries the next one with a write, too. Method: the
// name that its library gives itself; others hear the reason.
TEST_F(EtcdServices, AWriteThatThisMemberCannotTakeIsSentElsewhere) {
  service.set_error({Code::uninitialised, "no cluster yet"});
  service.on_put = [this](const kv::PutRequest&, const pipeline::RequestContext&, auto done) {
    done(refusal<kv::PutResponse>(service.error()));
  };
  const auto told = [this](const char* agent) {
    ::grpc::ChannelArguments arguments;
    arguments.SetUserAgentPrefix(agent);
    kv = etcdserverpb::KV::NewStub(
        ::grpc::CreateCustomChannel(address(), ::grpc::InsecureChannelCredentials(), arguments));
    ::grpc::ClientContext context;
    const auto status = put(context);
    EXPECT_EQ(status.error_code(), StatusCode::UNAVAILABLE);
    return status.error_message();
  };
  const std::string elsewhere = "there is no connection available";
  EXPECT_EQ(told("grpc-go/1.26.0"), elsewhere);
  EXPECT_NE(told("other/1"), elsewhere);
  service.set_error({Code::shutting_down, "etcdserver: server stopped"});
  EXPECT_EQ(told("grpc-go/1.26.0"), elsewhere);
  // It may have taken effect.
  service.set_error({Code::leader_lost, ""});
  EXPECT_NE(told("grpc-go/1.26.0"), elsewhere);
}

TEST_F(EtcdServices, ALoginThatHadNoEffectIsSentElsewhere) {
  ::grpc::ChannelArguments arguments;
  arguments.SetUserAgentPrefix("grpc-go/1.26.0");
  const auto auth = etcdserverpb::Auth::NewStub(
      ::grpc::CreateCustomChannel(address(), ::grpc::InsecureChannelCredentials(), arguments));
  const auto told = [&](const Error& error) {
    service.set_error(error);
    etcdserverpb::AuthenticateResponse token;
    ::grpc::ClientContext context;
    return auth->Authenticate(&context, {}, &token).error_message();
  };
  for (const Code code : {Code::no_leader, Code::uninitialised, Code::shutting_down})
    EXPECT_EQ(told({code}), "there is no connection available");
  EXPECT_EQ(told({Code::timed_out}), "etcdserver: request timed out");
}

TEST_F(EtcdServices, TheMemberListHasNoRevision) {
  service.on_members = [](pipeline::Consistency consistency, const pipeline::RequestContext&,
                          auto done) {
    EXPECT_EQ(consistency, pipeline::Consistency::linearizable);
    Config config;
    config.members.push_back({{NodeId(1), {1, 2}}, Role::voter, "n1", "h:2380", {"h:2379"}});
    done(reply(std::move(config)));
  };
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(true);
  etcdserverpb::MemberListResponse response;
  ::grpc::ClientContext context;
  ASSERT_TRUE(cluster->MemberList(&context, request, &response).ok());
  EXPECT_EQ(response.header().revision(), 0);
  EXPECT_EQ(response.header().raft_term(), 7U);
  EXPECT_EQ(response.members(0).clienturls(0), "http://h:2379");
}

TEST_F(EtcdServices, CallsAreCountedByMethodAndCode) {
  ::grpc::ClientContext context;
  ASSERT_TRUE(put(context).ok());
  const std::string put_labels = " grpc_service=etcdserverpb.KV grpc_method=Put";
  EXPECT_EQ(telemetry.value("aspen_grpc_server_started_total" + put_labels), 1);
  EXPECT_EQ(telemetry.value("aspen_grpc_server_handled_total" + put_labels + " grpc_code=OK"), 1);
  EXPECT_EQ(telemetry.value("aspen_grpc_server_handling_seconds" + put_labels), 1);
}

}  // namespace
}  // namespace aspen::net
