// Who says what when the cluster removes a member that goes on running.
#include <gtest/gtest.h>

#include "tests/actors/links/sim_cluster.h"

namespace aspen::cluster {
namespace {

using std::chrono::seconds;

TEST(RemovedMember, SaysOfItselfThatItWasRemovedAndBlamesNobody) {
  SimCluster cluster(31);
  cluster.start();
  cluster.run_until([&] { return cluster.all_linked(); }, seconds(10));
  SimNode& removed = cluster.node(3);
  SimNode& other = cluster.node(1);
  // The others have not heard of it yet, and go on calling.
  ASSERT_TRUE(removed.server.tell(SetMembers{Config{}}));
  cluster.world.run_for(seconds(10));
  EXPECT_TRUE(removed.log.has("the cluster removed this node"));
  EXPECT_FALSE(removed.log.has("not a member"));
  EXPECT_FALSE(removed.log.has("no longer a member"));
  EXPECT_TRUE(
      other.log.has("member n3 (0000000000000003) at host3:2380 says that the cluster "
                    "removed it"));
  EXPECT_FALSE(other.log.has("this node is not a member"));
  for (const NodeEvent& event : other.events) EXPECT_EQ(event.about, Refusal::About::peer);
  EXPECT_TRUE(other.ready.contains(NodeId(2)));
}

TEST(RemovedMember, ANodeThatAwaitsItsMembershipCallsNobodyRemoved) {
  SimCluster cluster(32);
  SimNode& starting = cluster.node(1);
  starting.memory.members = {};
  starting.memory.awaits_members = true;
  cluster.start();
  ASSERT_TRUE(starting.server.tell(SetIdentity{starting.memory.identity}));
  cluster.world.run_for(seconds(10));
  EXPECT_EQ(starting.log.lines, std::vector<std::string>());
  EXPECT_FALSE(cluster.node(2).log.has("removed"));
  ASSERT_TRUE(starting.server.tell(SetMembers{cluster.config}));
  cluster.world.run_for(std::chrono::milliseconds(200));
  EXPECT_TRUE(cluster.all_linked());
}

}  // namespace
}  // namespace aspen::cluster
