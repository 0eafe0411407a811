// What the operator hears of nodes and what it concludes from a change's failure. Method: servers
// in this process that answer as a test says; real nodes are asked in tests/e2e.
#include "operator/adapter/nodes/grpc_node_control.h"

#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>

#include "aspen/v1/cluster.grpc.pb.h"
#include "node/client/client.h"
#include "operator/adapter/nodes/node_report.h"
#include "operator/adapter/x509/x509_authority.h"
#include "tests/client/fake_member.h"
#include "tests/contract/clocks.h"
#include "tests/operator/adapter/nodes/await_reports.h"
#include "tests/support/eventually.h"

namespace aspen::adapter::nodes {
namespace {

using api::NodeCondition;
using client::hang;
using client::refusing;
using std::chrono::milliseconds;
using std::chrono::seconds;

class FakeNode final : public aspen::v1::Cluster::Service {
 public:
  explicit FakeNode(const std::shared_ptr<::grpc::ServerCredentials>& credentials =
                        ::grpc::InsecureServerCredentials(),
                    int port = 0)
      : member_(*this, port, credentials) {
    metrics_response.set_raft_state(aspen::v1::RAFT_STATE_LEADER);
  }

  ::grpc::Status State(::grpc::ServerContext* context, const aspen::v1::StateRequest*,
                       aspen::v1::StateResponse* response) override {
    ++calls;
    *response = state;
    return answer(*context);
  }
  ::grpc::Status Metrics(::grpc::ServerContext* context, const aspen::v1::MetricsRequest*,
                         aspen::v1::MetricsResponse* response) override {
    *response = metrics_response;
    return answer(*context);
  }
  ::grpc::Status Init(::grpc::ServerContext* context, const aspen::v1::InitRequest* request,
                      aspen::v1::InitResponse*) override {
    ++calls;
    init = *request;
    return answer(*context);
  }
  ::grpc::Status AddLearner(::grpc::ServerContext* context,
                            const aspen::v1::AddLearnerRequest* request,
                            aspen::v1::AddLearnerResponse*) override {
    ++calls;
    add = *request;
    return answer(*context);
  }
  ::grpc::Status ChangeMembership(::grpc::ServerContext* context,
                                  const aspen::v1::ChangeMembershipRequest* request,
                                  aspen::v1::ChangeMembershipResponse*) override {
    ++calls;
    change = *request;
    return answer(*context);
  }
  ::grpc::Status RemoveNode(::grpc::ServerContext* context,
                            const aspen::v1::RemoveNodeRequest* request,
                            aspen::v1::RemoveNodeResponse*) override {
    ++calls;
    remove = *request;
    return answer(*context);
  }
  ::grpc::Status TransferLeadership(::grpc::ServerContext* context,
                                    const aspen::v1::TransferLeadershipRequest* request,
                                    aspen::v1::TransferLeadershipResponse*) override {
    ++calls;
    transfer = *request;
    return answer(*context);
  }
  [[nodiscard]] std::string address() const { return member_.address(); }
  [[nodiscard]] int port() const { return member_.port(); }

  client::FakeAnswer answer = [](auto&) { return ::grpc::Status::OK; };
  aspen::v1::StateResponse state;
  aspen::v1::MetricsResponse metrics_response;
  aspen::v1::InitRequest init;
  aspen::v1::AddLearnerRequest add;
  aspen::v1::ChangeMembershipRequest change;
  aspen::v1::RemoveNodeRequest remove;
  aspen::v1::TransferLeadershipRequest transfer;
  std::atomic<int> calls{0};

 private:
  client::FakeMember member_;
};

constexpr const char* nobody = "127.0.0.1:1";

aspen::v1::StateResponse leading_state() {
  aspen::v1::StateResponse state;
  state.set_state(aspen::v1::NODE_STATE_RUNNING);
  state.set_cluster_id(7);
  state.set_node_id(1);
  state.set_name("c-0");
  state.set_incarnation("00000000000000000000000000000001");
  state.mutable_leader()->set_node_id(1);
  state.set_term(5);
  state.set_raft_state(aspen::v1::RAFT_STATE_LEADER);
  state.set_version("0.1.0");
  state.mutable_config_id()->set_term(4);
  state.mutable_config_id()->set_index(33);
  state.set_reason("no leader is known");
  state.set_disk_full(true);
  state.set_warning("1 is free");
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    auto& member = *state.add_members();
    member.set_node_id(id);
    member.set_name("c-" + std::to_string(id - 1));
    member.set_peer_address(member.name() + ".c-peer:2380");
    if (id != 3) member.set_incarnation("0000000000000000000000000000000" + std::to_string(id));
    if (id != 2) member.set_role(aspen::v1::MEMBER_ROLE_VOTER);
    if (id == 2) member.set_outgoing_role(aspen::v1::MEMBER_ROLE_VOTER);
  }
  return state;
}

aspen::v1::MetricsResponse leading_metrics() {
  aspen::v1::MetricsResponse metrics;
  metrics.set_raft_state(aspen::v1::RAFT_STATE_LEADER);
  metrics.mutable_commit()->set_index(50);
  metrics.mutable_applied()->set_index(49);
  auto& peer = *metrics.add_peers();
  peer.set_node_id(2);
  peer.set_match_index(48);
  peer.set_active(true);
  return metrics;
}

TEST(NodeReport, SaysWhatStateAndMetricsSay) {
  const api::NodeReport report = node_report_of(leading_state(), leading_metrics());
  EXPECT_EQ(report.condition, NodeCondition::running);
  EXPECT_EQ(report.cluster_id, 7U);
  EXPECT_EQ(report.node_id, 1U);
  EXPECT_EQ(report.name, "c-0");
  EXPECT_EQ(report.leader, 1U);
  EXPECT_TRUE(report.leads);
  EXPECT_EQ(report.term, 5U);
  EXPECT_EQ(report.config_id, (api::LogPosition{4, 33}));
  EXPECT_EQ(report.version, "0.1.0");
  EXPECT_EQ(report.reason, "no leader is known");
  EXPECT_TRUE(report.disk_full);
  EXPECT_EQ(report.warning, "1 is free");
  EXPECT_EQ(report.commit_index, 50U);
  EXPECT_EQ(report.applied_index, 49U);
  ASSERT_EQ(report.members.size(), 3U);
  EXPECT_EQ(report.members[1], (api::ReportedMember{2, "c-1", "c-1.c-peer:2380", false, true,
                                                    "00000000000000000000000000000002"}));
  EXPECT_TRUE(report.members[2].voter);
  EXPECT_EQ(report.members[2].incarnation, "");
  ASSERT_EQ(report.peers.size(), 1U);
  EXPECT_EQ(report.peers[0], (api::ReportedPeer{2, 48, true}));
}

// The two answers are of different moments.
TEST(NodeReport, OnlyWhoLeadsInBothAnswersKnowsItsPeers) {
  aspen::v1::MetricsResponse metrics = leading_metrics();
  metrics.set_raft_state(aspen::v1::RAFT_STATE_FOLLOWER);
  EXPECT_TRUE(node_report_of(leading_state(), metrics).peers.empty());
  aspen::v1::StateResponse state = leading_state();
  state.set_raft_state(aspen::v1::RAFT_STATE_FOLLOWER);
  const api::NodeReport report = node_report_of(state, leading_metrics());
  EXPECT_TRUE(report.peers.empty());
  EXPECT_FALSE(report.leads);
}

TEST(NodeReport, AStateOfANewerNodeIsUnreachableAndSaysSo) {
  aspen::v1::StateResponse state = leading_state();
  for (int number = 1; number <= 7; ++number) {
    state.set_state(static_cast<aspen::v1::NodeState>(number));
    EXPECT_NE(node_report_of(state, {}).condition, NodeCondition::unreachable) << number;
  }
  for (const int number : {0, 8, 99}) {
    state.set_state(static_cast<aspen::v1::NodeState>(number));
    EXPECT_EQ(node_report_of(state, {}),
              unreachable("the member reports a state that this operator version does not know"));
  }
}

class NodeControlTest : public testing::Test {
 protected:
  SteadyClock clock;
  GrpcNodeControl control{clock, {.change_timeout = seconds(30), .unused_max = seconds(60)}};
};

TEST_F(NodeControlTest, ReportsComeInOrderAndASilentNodeCostsOneDeadlineInAll) {
  std::atomic<int> hanging{0};
  std::atomic<bool> concurrent{false};
  const client::FakeAnswer counted_hang = [&](::grpc::ServerContext& context) {
    if (++hanging == 3) concurrent = true;
    ::grpc::Status status = hang(context);
    --hanging;
    return status;
  };
  std::vector<std::unique_ptr<FakeNode>> nodes;
  NodeTargets targets;
  for (std::size_t i = 0; i < 6; ++i) {
    nodes.push_back(std::make_unique<FakeNode>());
    nodes[i]->state = leading_state();
    nodes[i]->state.set_node_id(i + 1);
    if (i % 2 == 1) nodes[i]->answer = counted_hang;
    targets.endpoints.push_back(nodes[i]->address());
  }
  targets.endpoints.emplace_back(nobody);
  std::vector<api::NodeReport> reports;
  const auto answered = [&](std::size_t i) { return reports.at(i).error.empty(); };
  // Repeats if a busy machine makes a healthy node miss the deadline.
  ASSERT_TRUE(support::eventually([&] {
    const Instant begin = clock.now();
    reports = await_reports(control, targets, milliseconds(700));
    return clock.now() - begin >= milliseconds(600) && concurrent && answered(0) && answered(2) &&
           answered(4);
  }));
  ASSERT_EQ(reports.size(), 7U);
  for (std::size_t i = 0; i < 6; ++i) {
    const bool answers = i % 2 == 0;
    EXPECT_EQ(reports[i].condition, answers ? NodeCondition::running : NodeCondition::unreachable);
    EXPECT_EQ(reports[i].node_id, answers ? i + 1 : 0U);
    EXPECT_EQ(reports[i].error.empty(), answers);
  }
  EXPECT_EQ(reports[6].condition, NodeCondition::unreachable);
}

TEST_F(NodeControlTest, AFullLaneDelaysOnlyItselfAndEndsWithItsOwner) {
  FakeNode silent;
  silent.answer = hang;
  FakeNode healthy;
  healthy.state = leading_state();
  GrpcNodeControl narrow(clock, {.lane_width = 2});
  for (int i = 0; i < 5; ++i)
    narrow.report({{silent.address()}, {}}, seconds(600), ReportLane::degraded, [](const auto&) {});
  ASSERT_TRUE(support::eventually([&silent] { return silent.calls == 2; }));
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(await_reports(narrow, {{healthy.address()}, {}}, seconds(30))[0].condition,
              NodeCondition::running);
  }
  EXPECT_EQ(silent.calls, 2);

  // A wide lane admits few clusters of which no member has answered, and more of the others.
  GrpcNodeControl wide(clock, {});
  for (int i = 0; i < 8; ++i) {
    wide.report({{silent.address()}, {}}, seconds(600), ReportLane::suspect, [](const auto&) {});
    wide.report({{silent.address(), healthy.address()}, {}}, seconds(600), ReportLane::degraded,
                [](const auto&) {});
  }
  ASSERT_TRUE(support::eventually([&silent] { return silent.calls >= 2 + 3 + 8; }));
  EXPECT_EQ(await_reports(wide, {{healthy.address()}, {}}, seconds(30))[0].condition,
            NodeCondition::running);
  EXPECT_EQ(silent.calls, 2 + 3 + 8);
}

TEST_F(NodeControlTest, ConnectionsAreKeptUntilTheyFailOrAreNotUsed) {
  FakeNode node;
  node.state = leading_state();
  const NodeTargets targets{{node.address()}, {}};
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(await_reports(control, targets, seconds(30))[0].condition, NodeCondition::running);
  }
  EXPECT_EQ(control.connections(), 1U);
  EXPECT_EQ(await_reports(control, {{nobody}, {}}, seconds(30))[0].condition,
            NodeCondition::unreachable);
  EXPECT_EQ(control.connections(), 1U) << "one that leads to nobody is of no use";
  FakeNode other;
  other.state = leading_state();
  EXPECT_EQ(await_reports(control, {{other.address()}, {}}, seconds(30))[0].condition,
            NodeCondition::running);
  EXPECT_EQ(control.connections(), 2U);
  clock.ahead = seconds(61);
  FakeNode third;
  third.state = leading_state();
  EXPECT_EQ(await_reports(control, {{third.address()}, {}}, seconds(30))[0].condition,
            NodeCondition::running);
  EXPECT_EQ(control.connections(), 1U);
}

TEST_F(NodeControlTest, ANodeThatComesBackIsReachedAtTheNextQuestion) {
  auto node = std::make_unique<FakeNode>();
  node->state = leading_state();
  const int port = node->port();
  const NodeTargets targets{{node->address()}, {}};
  EXPECT_EQ(await_reports(control, targets, seconds(30))[0].condition, NodeCondition::running);
  node.reset();
  EXPECT_EQ(await_reports(control, targets, seconds(30))[0].condition, NodeCondition::unreachable);
  node = std::make_unique<FakeNode>(::grpc::InsecureServerCredentials(), port);
  node->state = leading_state();
  EXPECT_EQ(await_reports(control, targets, seconds(30))[0].condition, NodeCondition::running);
}

// Goal: a change is never said to be refused that may have been applied, and is not tried at a
// second node then.
TEST_F(NodeControlTest, AChangeIsTakenElsewhereOnlyIfItWasCertainlyNotApplied) {
  for (int number = 1; number <= static_cast<int>(Code::corrupt); ++number) {
    const Code code = static_cast<Code>(number);
    FakeNode first;
    FakeNode second;
    first.answer = refusing(code);
    const NodeTargets targets{{nobody, first.address(), second.address()}, {}};
    const ChangeResult result = control.remove(targets, {1, 2}, 3);
    EXPECT_EQ(second.calls, result ? 1 : 0) << to_string(code);
    if (result) {
      EXPECT_TRUE(client::of_one_endpoint(code)) << to_string(code);
      EXPECT_FALSE(outcome_unknown(code)) << to_string(code);
      continue;
    }
    EXPECT_EQ(result.error().conclusion,
              outcome_unknown(code) ? ChangeConclusion::unknown : ChangeConclusion::refused)
        << to_string(code);
    EXPECT_NE(result.error().message.find("because"), std::string::npos);
  }
}

TEST_F(NodeControlTest, WhoIsReachedByNobodyHasSentNothing) {
  const ChangeResult nowhere = control.transfer({{nobody, nobody}, {}}, 1);
  ASSERT_FALSE(nowhere);
  EXPECT_EQ(nowhere.error().conclusion, ChangeConclusion::unreachable);
  EXPECT_FALSE(control.transfer({}, 1));
}

TEST_F(NodeControlTest, AChangeWithoutAnAnswerIsOfUnknownOutcome) {
  GrpcNodeControl brief(clock, {.change_timeout = milliseconds(300), .unused_max = seconds(60)});
  // Repeats if the deadline passes before the request reaches the first node.
  EXPECT_TRUE(support::eventually([&] {
    FakeNode first;
    FakeNode second;
    first.answer = &hang;
    const ChangeResult result = brief.change_voters({{first.address(), second.address()}, {}},
                                                    {{1, 2}, {1}, Leaving::removed});
    if (first.calls == 0) return false;
    EXPECT_TRUE(!result && result.error().conclusion == ChangeConclusion::unknown);
    EXPECT_EQ(second.calls, 0);
    return true;
  }));
}

TEST_F(NodeControlTest, RequestsSayWhatIsAskedFor) {
  FakeNode node;
  FakeNode other;
  const NodeTargets targets{{node.address(), other.address()}, {}};
  const MemberAddresses member{"c-1", "c-1.c-peer:2380", {"c-1.c-peer:2379", "b:1"}};
  ASSERT_TRUE(control.init(targets, 77, {member}, ClusterRole::primary));
  EXPECT_EQ(node.init.cluster_id(), 77U);
  ASSERT_EQ(node.init.members_size(), 1);
  EXPECT_EQ(node.init.members(0).client_addresses_size(), 2);
  ASSERT_TRUE(control.add_learner(targets, {4, 33}, member, 9));
  EXPECT_EQ(node.add.expect().term(), 4U);
  EXPECT_EQ(node.add.expect().index(), 33U);
  EXPECT_EQ(node.add.member().name(), "c-1");
  EXPECT_EQ(node.add.member().peer_address(), "c-1.c-peer:2380");
  EXPECT_EQ(node.add.replaces(), 9U);
  ASSERT_TRUE(control.change_voters(targets, {{4, 33}, {5, 6, 7}, Leaving::removed}));
  EXPECT_EQ(node.change.voters_size(), 3);
  EXPECT_EQ(node.change.leaving(), aspen::v1::ChangeMembershipRequest::LEAVING_REMOVED);
  ASSERT_TRUE(control.change_voters(targets, {{4, 33}, {5}, Leaving::learner}));
  EXPECT_EQ(node.change.leaving(), aspen::v1::ChangeMembershipRequest::LEAVING_LEARNER);
  ASSERT_TRUE(control.remove(targets, {4, 33}, 5));
  EXPECT_EQ(node.remove.node_id(), 5U);
  EXPECT_EQ(node.remove.expect().index(), 33U);
  ASSERT_TRUE(control.transfer(targets, 6));
  EXPECT_EQ(node.transfer.node_id(), 6U);
  EXPECT_EQ(other.calls, 0);
  // Init is never taken to a second node.
  node.answer = refusing(Code::unavailable);
  EXPECT_FALSE(control.init(targets, 77, {member}, ClusterRole::primary));
  EXPECT_EQ(other.calls, 0);
}

// Method: certificates as the operator issues them, exchanged under its feet.
TEST_F(NodeControlTest, MutualTlsWithCertificatesFromMemory) {
  x509::X509Authority issuer;
  const std::int64_t now =
      std::chrono::duration_cast<seconds>(std::chrono::system_clock::now().time_since_epoch())
          .count();
  const KeyPair ca = *issuer.make_authority("ca", now - 60, now + 3600);
  CertificateRequest request{.common_name = "c-0",
                             .dns_names = {},
                             .ip_addresses = {"127.0.0.1"},
                             .usage = CertificateUsage::server_and_client,
                             .not_before = now - 60,
                             .not_after = now + 3600};
  const KeyPair own = *issuer.issue(ca, request);
  ::grpc::SslServerCredentialsOptions options(
      GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  options.pem_root_certs = ca.certificate;
  options.pem_key_cert_pairs = {{own.key, own.certificate}};
  FakeNode node(::grpc::SslServerCredentials(options));
  node.state = leading_state();
  request.usage = CertificateUsage::client;
  const auto reached = [&](const NodeCredentials& credentials) {
    return await_reports(control, {{node.address()}, credentials}, seconds(30))[0].condition ==
           NodeCondition::running;
  };
  const KeyPair client = *issuer.issue(ca, request);
  const NodeCredentials good{ca.certificate, client.certificate, client.key};
  EXPECT_TRUE(reached(good));
  EXPECT_FALSE(reached({})) << "plaintext";
  EXPECT_FALSE(reached({ca.certificate, "", ""})) << "no certificate";
  EXPECT_FALSE(reached({ca.certificate, client.certificate, ""})) << "no key";
  const KeyPair other = *issuer.make_authority("ca", now - 60, now + 3600);
  EXPECT_FALSE(reached({other.certificate, client.certificate, client.key})) << "not our node";
  const KeyPair stranger = *issuer.issue(other, request);
  EXPECT_FALSE(reached({ca.certificate, stranger.certificate, stranger.key})) << "not our client";
  EXPECT_TRUE(reached(good));
  EXPECT_TRUE(reached({other.certificate + ca.certificate, client.certificate, client.key}))
      << "while the authority is exchanged";
}

TEST_F(NodeControlTest, IgnoresTheProxyOfTheEnvironment) {
  FakeNode node;
  node.state = leading_state();
  ::setenv("grpc_proxy", (std::string("http://") + nobody).c_str(), 1);
  ::setenv("no_grpc_proxy", "none.invalid", 1);
  // This machine too, but not a loopback address, which would bypass the proxy anyway.
  const std::string address = "0.0.0.0" + node.address().substr(node.address().rfind(':'));
  const auto reports = await_reports(control, {{address}, {}}, seconds(30));
  ::unsetenv("grpc_proxy");
  ::unsetenv("no_grpc_proxy");
  EXPECT_EQ(reports.at(0).condition, NodeCondition::running) << reports.at(0).error;
}

}  // namespace
}  // namespace aspen::adapter::nodes
