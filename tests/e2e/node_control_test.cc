// The operator's way with real nodes: certificates that it issues, reports, and every change that
// it makes in the life of a cluster.
#include <atomic>

#include "operator/adapter/nodes/grpc_node_control.h"
#include "operator/adapter/x509/x509_authority.h"
#include "tests/contract/clocks.h"
#include "tests/e2e/test_cluster.h"
#include "tests/operator/adapter/nodes/await_reports.h"
#include "tests/support/certificates.h"

namespace aspen::e2e {
namespace {

using adapter::nodes::GrpcNodeControl;
using api::NodeCondition;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t cluster_id = 0xc1a55;

// One certificate for all nodes, as a wildcard in a Service would be, and one for the operator.
class NodeControlTest : public testing::Test {
 protected:
  NodeControlTest() {
    adapter::x509::X509Authority issuer;
    const std::int64_t now =
        std::chrono::duration_cast<seconds>(std::chrono::system_clock::now().time_since_epoch())
            .count();
    const KeyPair ca = *issuer.make_authority("c-ca", now - 60, now + 86'400);
    CertificateRequest request{.common_name = "c",
                               .dns_names = {"localhost"},
                               .ip_addresses = {"127.0.0.1"},
                               .usage = CertificateUsage::server_and_client,
                               .not_before = now - 60,
                               .not_after = now + 86'400};
    const KeyPair node = *issuer.issue(ca, request);
    request.usage = CertificateUsage::client;
    const KeyPair own = *issuer.issue(ca, request);
    credentials = {ca.certificate, own.certificate, own.key};
    support::replace_file(folder.path() + "/tls.crt", node.certificate);
    support::replace_file(folder.path() + "/tls.key", node.key);
    support::replace_file(folder.path() + "/ca.crt", ca.certificate);
    std::vector<std::string> flags;
    for (const char* port : {"client", "peer"}) support::add_tls_flags(flags, port, folder.path());
    for (std::size_t i = 0; i < TestCluster::node_count; ++i) cluster.set_flags(i, flags);
    cluster.start_all();
  }

  [[nodiscard]] NodeTargets targets() const { return {cluster.endpoints(), credentials}; }
  [[nodiscard]] MemberAddresses addresses(std::size_t i) const {
    const NodeProcess& node = cluster.node(i);
    return {node.name, node.peer_address(), {node.client_address()}};
  }
  std::vector<api::NodeReport> look() {
    std::vector<api::NodeReport> seen = await_reports(control, targets(), seconds(2));
    for (const api::NodeReport& report : seen) watch(report);
    return seen;
  }
  // No configuration at rest has two voters, ever.
  static void watch(const api::NodeReport& report) {
    std::size_t voters = 0;
    bool joint = false;
    for (const auto& member : report.members) {
      voters += member.voter ? 1U : 0U;
      joint = joint || member.outgoing;
    }
    EXPECT_TRUE(joint || voters != 2U);
  }
  // The leader's report.
  api::NodeReport leader() {
    api::NodeReport found;
    EXPECT_TRUE(eventually([&] {
      for (api::NodeReport& report : look()) {
        if (report.leads && report.condition == NodeCondition::running) found = std::move(report);
      }
      return found.leads;
    }));
    return found;
  }
  // `change(expect)` until it is done.
  template <class Change>
  bool until_done(const Change& change) {
    ChangeFailure last;
    const bool done = eventually([&] {
      const ChangeResult result = change(leader().config_id);
      if (!result) last = result.error();
      return result.has_value();
    });
    EXPECT_TRUE(done) << last.message;
    return done;
  }
  bool set_voters(const std::vector<std::size_t>& nodes) {
    return until_done([&](const api::LogPosition& expect) {
      std::vector<std::uint64_t> ids;
      const auto seen = look();
      for (const std::size_t i : nodes) ids.push_back(seen[i].node_id);
      return control.change_voters(targets(), {expect, ids, Leaving::removed});
    });
  }
  bool all_run() {
    return eventually([&] {
      const auto seen = look();
      return std::ranges::all_of(seen, [](const api::NodeReport& report) {
        return report.condition == NodeCondition::running && report.reason.empty();
      });
    });
  }

  support::TemporaryFolder folder;
  NodeCredentials credentials;
  TestCluster cluster;
  SteadyClock clock;
  GrpcNodeControl control{clock};
};

TEST_F(NodeControlTest, TheLifeOfAClusterAsTheOperatorLeadsIt) {
  ASSERT_TRUE(eventually([&] {
    const auto seen = look();
    return std::ranges::all_of(seen, [](const api::NodeReport& report) {
      return report.condition == NodeCondition::uninitialised && report.incarnation.size() == 32;
    });
  }));
  // From one to three, and the same Init again.
  ASSERT_TRUE(eventually([&] {
    return control.init(targets(), cluster_id, {addresses(0)}, ClusterRole::primary).has_value();
  }));
  EXPECT_TRUE(control.init(targets(), cluster_id, {addresses(0)}, ClusterRole::primary));
  const ChangeResult other =
      control.init(targets(), cluster_id + 1, {addresses(0)}, ClusterRole::primary);
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().conclusion, ChangeConclusion::refused) << other.error().message;
  EXPECT_EQ(leader().cluster_id, cluster_id);
  for (const std::size_t i : {1U, 2U}) {
    ASSERT_TRUE(until_done([&](const api::LogPosition& expect) {
      return control.add_learner(targets(), expect, addresses(i), 0);
    }));
    ASSERT_TRUE(eventually([&] { return look()[i].node_id != 0; }));
  }
  ASSERT_TRUE(set_voters({0, 1, 2}));
  ASSERT_TRUE(all_run());
  const api::NodeReport grown = leader();
  EXPECT_EQ(grown.members.size(), 3U);
  EXPECT_GE(grown.commit_index, grown.config_id.index);
  EXPECT_TRUE(eventually([&] {
    const auto peers = leader().peers;
    return std::ranges::count_if(peers, [](const auto& peer) { return peer.active; }) == 2;
  }));
  // A change that follows another configuration than the one in force.
  const ChangeResult stale = control.remove(targets(), {1, 1}, grown.node_id);
  ASSERT_FALSE(stale);
  EXPECT_EQ(stale.error().conclusion, ChangeConclusion::refused) << stale.error().message;

  // The leadership goes where it is sent.
  const auto before = look();
  const std::size_t target = before[0].leads ? 1 : 0;
  ASSERT_TRUE(control.transfer(targets(), before[target].node_id));
  EXPECT_TRUE(eventually([&] { return look()[target].leads; }));

  // A disk is lost and replaced.
  const std::uint64_t lost = before[2].node_id;
  cluster.kill(2);
  EXPECT_EQ(look()[2].condition, NodeCondition::unreachable);
  cluster.wipe(2);
  cluster.start(2);
  ASSERT_TRUE(eventually([&] { return look()[2].condition == NodeCondition::identity_lost; }));
  EXPECT_NE(look()[2].incarnation, before[2].incarnation);
  ASSERT_TRUE(until_done([&](const api::LogPosition& expect) {
    return control.add_learner(targets(), expect, addresses(2), lost);
  }));
  ASSERT_TRUE(eventually([&] { return look()[2].node_id != 0; }));
  EXPECT_NE(look()[2].node_id, lost);
  EXPECT_EQ(leader().members.size(), 4U);
  ASSERT_TRUE(set_voters({0, 1, 2}));
  ASSERT_TRUE(all_run());
  EXPECT_EQ(leader().members.size(), 3U);

  // From three to one.
  ASSERT_TRUE(set_voters({target}));
  EXPECT_TRUE(eventually([&] { return look()[2].condition == NodeCondition::removed; }));
  EXPECT_EQ(leader().members.size(), 1U);
  EXPECT_LE(control.connections(), 3U);
}

}  // namespace
}  // namespace aspen::e2e
