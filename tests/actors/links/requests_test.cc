// Probes and assignments, which need no link, and the oldest format that a peer may have.
#include <gtest/gtest.h>

#include "tests/actors/links/sim_cluster.h"

namespace aspen::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

template <class M>
Result<typename M::Reply> ask(SimCluster& cluster, SimNode& node, M message) {
  Result<typename M::Reply> result = fail(Code::timed_out, "the test waited in vain");
  bool done = false;
  node.server.ask_from_outside(std::move(message), [&](Result<typename M::Reply>&& reply) {
    result = std::move(reply);
    done = true;
  });
  cluster.run_until([&] { return done; }, seconds(30));
  EXPECT_TRUE(done);
  return result;
}

TEST(NodeServer, ProbeTellsWhoIsThereWithAndWithoutACluster) {
  SimCluster cluster(30);
  cluster.node(2).memory.identity = {ClusterId(), {NodeId(), test_disk(2)}, "n2"};
  cluster.node(1).memory.identity = {ClusterId(), {NodeId(), test_disk(1)}, "n1"};
  cluster.start();
  const auto empty = ask(cluster, cluster.node(1), Probe{"host2:2380"});
  ASSERT_TRUE(empty) << empty.error().what;
  EXPECT_EQ(empty->cluster, ClusterId());
  EXPECT_EQ(empty->self.incarnation, test_disk(2));
  const auto placed = ask(cluster, cluster.node(1), Probe{"host3:2380"});
  ASSERT_TRUE(placed);
  EXPECT_EQ(placed->cluster, test_cluster);
  EXPECT_EQ(placed->self, test_member(3).peer);
  const auto by_member = ask(cluster, cluster.node(3), Probe{"host2:2380"});
  ASSERT_TRUE(by_member);
  EXPECT_EQ(by_member->self.incarnation, test_disk(2));
  const auto self = ask(cluster, cluster.node(1), Probe{"host1:2380"});
  ASSERT_TRUE(self) << self.error().what;
  EXPECT_EQ(self->self.incarnation, test_disk(1));
}

// Nodes 1 and 3 have a floor, so node 2 meets one with a lower id and one with a higher id.
void start_with_outdated_node_2(SimCluster& cluster) {
  for (const std::uint64_t n : {1U, 3U}) {
    cluster.node(n).options.format = 10;
    cluster.node(n).options.floor = {9, "is too old"};
  }
  cluster.node(2).options.format = 8;
  cluster.start();
}

TEST(NodeServer, AMemberBelowTheFloorGetsNoLinkAndIsNamedOnce) {
  SimCluster cluster(33);
  start_with_outdated_node_2(cluster);
  SimNode& old = cluster.node(2);
  const std::string named = "member n2 (" + to_hex(2) + ") is too old";
  for (int round = 0; round < 20; ++round) {
    old.cast(1, "vote");
    cluster.node(1).cast(2, "entries");
    EXPECT_FALSE(ask(cluster, old, Probe{"host1:2380"}));
    EXPECT_EQ(ask(cluster, cluster.node(1), Probe{"host2:2380"}).error().what, named);
    cluster.world.run_for(seconds(1));
  }
  EXPECT_EQ(old.count(NodeEvent::Kind::ready), 0U);
  EXPECT_TRUE(old.received.empty());
  for (const std::uint64_t n : {1U, 3U}) {
    EXPECT_EQ(cluster.node(n).count(NodeEvent::Kind::ready), 1U);
    EXPECT_TRUE(cluster.node(n).received.empty());
    EXPECT_EQ(cluster.node(n).log.count(named), 1U);
    EXPECT_EQ(cluster.node(n).log.count("is too old"), 1U);
  }
  old.crash();
  old.options.format = 9;
  old.start();
  cluster.world.run_for(seconds(10));
  EXPECT_EQ(old.ready.size(), 2U);
}

TEST(NodeServer, AnEmptyNodeBelowTheFloorIsNeitherProbedNorAssigned) {
  SimCluster cluster(34);
  cluster.node(2).memory.identity = {ClusterId(), {NodeId(), test_disk(7)}, "n7"};
  cluster.node(2).memory.members = {};
  start_with_outdated_node_2(cluster);
  const Error refused{Code::unsupported, "node n7 at host2:2380 is too old"};
  EXPECT_EQ(ask(cluster, cluster.node(1), Probe{"host2:2380"}).error(), refused);
  const wire::Assign assign{test_cluster, {NodeId(7), test_disk(7)}, cluster.config};
  EXPECT_EQ(ask(cluster, cluster.node(1), AssignTo{"host2:2380", assign}).error(), refused);
}

TEST(NodeServer, ProbeFailsWithAReasonAndInTime) {
  SimCluster cluster(31, 2);
  cluster.add(8, "another secret").start();
  cluster.start();
  EXPECT_EQ(ask(cluster, cluster.node(1), Probe{"host7:2380"}).error().code, Code::unavailable);
  EXPECT_EQ(ask(cluster, cluster.node(1), Probe{"nonsense"}).error().code, Code::invalid_argument);
  EXPECT_EQ(ask(cluster, cluster.node(1), Probe{"host8:2380"}).error().code, Code::unauthenticated);
  cluster.network.block("host1", "host8");
  const Instant before = cluster.world.now();
  EXPECT_EQ(ask(cluster, cluster.node(1), Probe{"host8:2380", seconds(1)}).error().code,
            Code::timed_out);
  EXPECT_LE(cluster.world.now() - before, milliseconds(1100));
}

TEST(NodeServer, AssignmentIsHandedToItsHandlerAndAnsweredLater) {
  SimCluster cluster(32, 2);
  cluster.node(2).memory.identity = {ClusterId(), {NodeId(), test_disk(2)}, "n2"};
  cluster.node(2).memory.members = {};
  cluster.start();
  const wire::Assign assign{test_cluster, test_member(2).peer, cluster.config};
  wire::Assign seen;
  static_cast<
      void>(cluster.node(2).server.tell(SetAssignHandler{[&](const wire::Assign& asked,
                                                             actor::Responder<wire::AssignReply>
                                                                 answer) {
    seen = asked;
    auto kept = std::make_shared<actor::Responder<wire::AssignReply>>(std::move(answer));
    cluster.world.schedule(cluster.world.now() + milliseconds(200), [&cluster, seen, kept] {
      static_cast<void>(cluster.node(2).server.tell(SetMembers{seen.config}));
      static_cast<void>(cluster.node(2).server.tell(SetIdentity{{seen.cluster, seen.self, "n2"}}));
      kept->reply(wire::AssignReply{wire::LinkError::none, seen.self});
    });
  }}));
  const auto done = ask(cluster, cluster.node(1), AssignTo{"host2:2380", assign});
  ASSERT_TRUE(done) << done.error().what;
  EXPECT_EQ(done->error, wire::LinkError::none);
  EXPECT_EQ(seen, assign);
  EXPECT_LT(cluster.run_until([&] { return cluster.all_linked(); }, seconds(10)), seconds(4));
  // A second cluster cannot take it, and another disk is not the one that was meant.
  wire::Assign other = assign;
  other.cluster = ClusterId(0xc2);
  EXPECT_EQ(ask(cluster, cluster.node(1), AssignTo{"host2:2380", other})->error,
            wire::LinkError::wrong_cluster);
  other = assign;
  other.self.incarnation = test_disk(77);
  EXPECT_EQ(ask(cluster, cluster.node(1), AssignTo{"host2:2380", other})->error,
            wire::LinkError::wrong_incarnation);
}

TEST(NodeServer, AssignmentThatMayHaveBeenDoneIsOfUnknownOutcome) {
  SimCluster cluster(33, 2);
  cluster.node(2).memory.identity = {ClusterId(), {NodeId(), test_disk(2)}, "n2"};
  cluster.start();
  const wire::Assign assign{test_cluster, test_member(2).peer, cluster.config};
  EXPECT_TRUE(certainly_not_applied(
      ask(cluster, cluster.node(1), AssignTo{"host7:2380", assign}).error().code));
  std::shared_ptr<actor::Responder<wire::AssignReply>> kept;
  static_cast<void>(cluster.node(2).server.tell(
      SetAssignHandler{[&](const wire::Assign&, actor::Responder<wire::AssignReply> answer) {
        kept = std::make_shared<actor::Responder<wire::AssignReply>>(std::move(answer));
        cluster.network.cut("host1", "host2");
      }}));
  EXPECT_TRUE(
      outcome_unknown(ask(cluster, cluster.node(1), AssignTo{"host2:2380", assign}).error().code));
  kept.reset();
}

}  // namespace
}  // namespace aspen::cluster
