// Who calls, as the gateway learns it from the gRPC port. client_tls_test.cc has the callers with a
// certificate.
#include <grpcpp/grpcpp.h>

#include <type_traits>

#include "aspen/v1/cluster.grpc.pb.h"
#include "etcd/rpc.grpc.pb.h"
#include "grpc/health/v1/health.grpc.pb.h"
#include "tests/api/grpc/server_fixture.h"
#include "tests/support/temporary_folder.h"

namespace aspen::net {
namespace {

class Callers : public ServerFixture {
 protected:
  void SetUp() override {
    options.control_socket = folder.path() + "/control.sock";
    ServerFixture::SetUp();
  }
  static void ask(const std::shared_ptr<::grpc::Channel>& channel, const std::string& key = {},
                  const std::string& value = {}) {
    ::grpc::ClientContext context;
    if (!key.empty()) context.AddMetadata(key, value);
    etcdserverpb::RangeResponse response;
    static_cast<void>(etcdserverpb::KV::NewStub(channel)->Range(&context, {}, &response));
  }
  static std::shared_ptr<::grpc::Channel> to(const std::string& address) {
    return ::grpc::CreateChannel(address, ::grpc::InsecureChannelCredentials());
  }

  support::TemporaryFolder folder;
};

TEST_F(Callers, WhoShowsNothingArrivesAsAnAddress) {
  ask(channel);
  const pipeline::RequestContext caller = service.last_context();
  EXPECT_FALSE(caller.token);
  ASSERT_NE(caller.client, nullptr);
  EXPECT_FALSE(caller.client->certificate);
  EXPECT_FALSE(caller.client->over_control_socket);
  EXPECT_TRUE(caller.client->address.starts_with("127.0.0.1:")) << caller.client->address;
}

TEST_F(Callers, AnIpv6AddressStandsInBrackets) {
  const auto other = api::ClientPort::start({{"[::1]:0"}, services::Reflection::off, ""},
                                            {service.pipeline, clock, telemetry});
  if (!other) GTEST_SKIP() << "this machine has no IPv6";
  ask(to("[::1]:" + std::to_string((*other)->listening_ports().at(0))));
  const std::string address = service.last_context().client->address;
  EXPECT_TRUE(address.starts_with("[::1]:")) << address;
}

TEST_F(Callers, TheOwnerOfTheDataDirectoryIsKnownByItsSocket) {
  ask(to("unix:" + options.control_socket));
  const pipeline::RequestContext caller = service.last_context();
  EXPECT_TRUE(caller.client->over_control_socket);
  EXPECT_EQ(caller.client->address, "control socket");
  EXPECT_FALSE(caller.client->certificate);
}

// etcd's clients name it `token`; `authorization` is what its JSON gateway passes on.
TEST_F(Callers, ATokenArrivesAsItWasSent) {
  ask(channel, "token", "abcdefgh.42");
  EXPECT_EQ(service.last_context().token, "abcdefgh.42");
  ask(channel, "authorization", "ijklmnop.43");
  EXPECT_EQ(service.last_context().token, "ijklmnop.43");
  ask(channel, "token", "");
  EXPECT_EQ(service.last_context().token, "");
  ask(channel);
  EXPECT_FALSE(service.last_context().token);
}

TEST_F(Callers, ACallerOutlivesItsConnectionAndTheServer) {
  ask(channel, "token", "abcdefgh.42");
  const pipeline::RequestContext caller = service.last_context();
  channel.reset();
  server.reset();
  EXPECT_EQ(caller.token, "abcdefgh.42");
  EXPECT_TRUE(caller.client->address.starts_with("127.0.0.1:"));
  EXPECT_FALSE(caller.client->certificate);
}

// Goal: no method forgets to say who calls. Method: each is called with a token of its own. The
// fake gateway refuses what a test has not set, once it has seen the caller.
class CallersOfEachMethod : public Callers {
 protected:
  template <class Call>
  void expect_known(const std::string& token, const Call& call) {
    ::grpc::ClientContext context;
    context.AddMetadata("token", token);
    call(context);
    const pipeline::RequestContext caller = service.last_context();
    EXPECT_EQ(caller.token, token);
    EXPECT_NE(caller.client, nullptr) << token;
    EXPECT_GT(caller.deadline, clock.now()) << token;
    context.TryCancel();
  }
  template <class Stub, class Request, class Response>
  void unary(Stub& stub,
             ::grpc::Status (Stub::*method)(::grpc::ClientContext*, const Request&, Response*),
             const std::type_identity_t<Request>& request = {}) {
    expect_known(Request::descriptor()->full_name(), [&](::grpc::ClientContext& context) {
      Response response;
      static_cast<void>((stub.*method)(&context, request, &response));
    });
  }
  // `open(context)` gives the stream; its first answer, or its end, follows the question to the
  // gateway.
  template <class Response, class Open>
  void stream(const Open& open) {
    expect_known(Response::descriptor()->full_name(), [&](::grpc::ClientContext& context) {
      Response response;
      static_cast<void>(open(&context)->Read(&response));
    });
  }
};

TEST_F(CallersOfEachMethod, OfEtcdsServices) {
  using etcdserverpb::Cluster;
  using etcdserverpb::KV;
  using etcdserverpb::Maintenance;
  const auto kv = KV::NewStub(channel);
  unary(*kv, &KV::Stub::Range);
  unary(*kv, &KV::Stub::Put);
  unary(*kv, &KV::Stub::DeleteRange);
  unary(*kv, &KV::Stub::Txn);
  unary(*kv, &KV::Stub::Compact);
  const auto cluster = Cluster::NewStub(channel);
  etcdserverpb::MemberAddRequest add;
  add.add_peerurls("http://h:1");
  unary(*cluster, &Cluster::Stub::MemberAdd, add);
  unary(*cluster, &Cluster::Stub::MemberRemove);
  unary(*cluster, &Cluster::Stub::MemberPromote);
  unary(*cluster, &Cluster::Stub::MemberList);
  const auto maintenance = Maintenance::NewStub(channel);
  unary(*maintenance, &Maintenance::Stub::Alarm);
  unary(*maintenance, &Maintenance::Stub::Status);
  unary(*maintenance, &Maintenance::Stub::Defragment);
  unary(*maintenance, &Maintenance::Stub::Hash);
  unary(*maintenance, &Maintenance::Stub::HashKV);
  unary(*maintenance, &Maintenance::Stub::MoveLeader);
  stream<etcdserverpb::SnapshotResponse>(
      [&](auto* context) { return maintenance->Snapshot(context, {}); });
  const auto auth = etcdserverpb::Auth::NewStub(channel);
  unary(*auth, &etcdserverpb::Auth::Stub::AuthStatus);
}

TEST_F(CallersOfEachMethod, OfAspensServicesAndHealth) {
  using aspen::v1::Cluster;
  using ::grpc::health::v1::Health;
  const auto cluster = Cluster::NewStub(channel);
  aspen::v1::RemoveNodeRequest remove;
  remove.mutable_expect()->set_index(1);
  remove.set_node_id(1);
  unary(*cluster, &Cluster::Stub::RemoveNode, remove);
  unary(*cluster, &Cluster::Stub::State);
  unary(*cluster, &Cluster::Stub::Metrics);
  unary(*cluster, &Cluster::Stub::NodeId);
  unary(*cluster, &Cluster::Stub::Ping);
  unary(*cluster, &Cluster::Stub::TransferLeadership);
  unary(*cluster, &Cluster::Stub::TriggerSnapshot);
  unary(*cluster, &Cluster::Stub::Drain);
  stream<aspen::v1::WatchNodesResponse>(
      [&](auto* context) { return cluster->WatchNodes(context, {}); });
  const auto health = Health::NewStub(channel);
  unary(*health, &Health::Stub::Check);
  stream<::grpc::health::v1::HealthCheckResponse>(
      [&](auto* context) { return health->Watch(context, {}); });
}

}  // namespace
}  // namespace aspen::net
