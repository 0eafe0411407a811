// A node that hears no leader: how long it lets its clients wait, and what it tells them.
#include <gtest/gtest.h>

#include <string>

#include "node/replica/errors.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* reason = "the peer at n2:2380 does not know this node as a member";

class Leaderless : public ::testing::Test {
 protected:
  Leaderless() : cluster(3) {
    cluster.init();
    leader = cluster.leader().value();
    node = (leader + 1) % 3;
  }
  void be_refused() { told(cluster.at(node).raft.tell(MembershipDoubted{reason})); }
  Error refusal_of_a_write() {
    const auto answer = cluster.at(node).put("k", "v", seconds(60));
    cluster.run_for(milliseconds(1));
    if (!answer->has_value() || (*answer)->has_value()) return {};
    return (*answer)->error();
  }

  SimCluster cluster;
  std::size_t leader = 0;
  std::size_t node = 0;
};

// Every kind of request that needs a leader, and those that wait already.
TEST_F(Leaderless, WhenElectionsShouldHaveSucceededRequestsWaitNoLonger) {
  cluster.isolate(node);
  SimNode& cut_off = cluster.at(node);
  ASSERT_TRUE(cluster.run_until([&] { return cut_off.view().raft.soft.leader.value == 0; }));
  const Instant begun = cluster.world.now();
  const auto write = cut_off.put("k", "v", seconds(60));
  const auto read = cut_off.get("k", seconds(60));
  const auto change = cut_off.control(membership::TransferRequest{}, seconds(60));
  ASSERT_TRUE(cluster.run_until(
      [&] { return write->has_value() && read->has_value() && change->has_value(); }));
  const ReplicaOptions options;
  const Duration longest = options.leaderless_elections_max * options.election_timeout;
  EXPECT_GE(cluster.world.now() - begun, longest - milliseconds(200));
  EXPECT_LE(cluster.world.now() - begun, longest + milliseconds(200));
  EXPECT_EQ((*write)->error(), error_no_leader);
  EXPECT_EQ((*read)->error(), error_no_leader);
  EXPECT_EQ((*change)->error(), error_no_majority);
  EXPECT_EQ(refusal_of_a_write(), error_no_leader);
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return cut_off.view().raft.soft.leader.value != 0; }));
  const auto again = cut_off.put("k", "v", seconds(5));
  ASSERT_TRUE(cluster.succeeds(again));
}

TEST_F(Leaderless, ANodeThatItsPeersDoNotKnowSaysSoAtOnce) {
  cluster.isolate(node);
  cluster.run_for(milliseconds(3500));
  be_refused();
  EXPECT_EQ(refusal_of_a_write(), error_estranged);
  cluster.run_for(milliseconds(200));
  const SimNode& cut_off = cluster.at(node);
  EXPECT_FALSE(cut_off.health.last.ready);
  EXPECT_EQ(cut_off.health.last.reason, std::string("no leader is known: ") + reason);
  std::optional<Result<NodeState>> state;
  cut_off.node.ask_from_outside(GetNode{}, [&](Result<NodeState>&& seen) { state = seen; });
  ASSERT_TRUE(cluster.run_until([&] { return state.has_value(); }));
  EXPECT_EQ((*state)->errors,
            (std::vector<std::string>{"etcdserver: no leader", cut_off.health.last.reason}));
}

// A removed member refuses those that it does not know; then the others die.
TEST_F(Leaderless, ARefusalFromBeforeTheLeaderWasLostIsNoReason) {
  be_refused();
  for (std::size_t other = 0; other < 3; ++other) {
    if (other != node) cluster.at(other).crash();
  }
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.at(node).view().raft.soft.leader.value == 0; }));
  cluster.run_for(seconds(6));
  EXPECT_EQ(refusal_of_a_write(), error_no_leader);
}

// It may have been the word of a peer that is behind itself.
TEST_F(Leaderless, ARefusalOfLongAgoOrOfOneAmongManyIsNoReason) {
  be_refused();
  EXPECT_EQ(refusal_of_a_write().code, Code::ok);  // it hears a leader
  cluster.at(leader).crash();
  be_refused();
  const auto answer = cluster.at(node).put("k", "v", seconds(60));  // through the election
  ASSERT_TRUE(cluster.succeeds(answer));
  be_refused();
  cluster.isolate(node);
  cluster.run_for(seconds(40));
  EXPECT_EQ(refusal_of_a_write(), error_no_leader);
  EXPECT_EQ(cluster.at(node).health.last.reason.find(reason), std::string::npos);
}

// Whoever wants to mend it has to know whom to start.
TEST_F(Leaderless, ALostMajorityIsNamed) {
  std::string silent;
  for (std::size_t other = 0; other < 3; ++other) {
    if (other == node) continue;
    cluster.at(other).crash();
    const std::string name = "n" + std::to_string(other + 1);
    silent += (silent.empty() ? "" : ", ") + name + " at " + name + ":2380";
  }
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.at(node).view().raft.soft.leader.value == 0; }));
  const auto change = cluster.at(node).control(
      membership::Change{membership::RemoveMember{cluster.at(leader).id()}, {}}, seconds(60));
  ASSERT_TRUE(cluster.run_until([&] { return change->has_value(); }));
  ASSERT_FALSE((*change)->has_value());
  EXPECT_EQ((*change)->error(), error_no_majority);
  const std::string& said = cluster.at(node).health.last.reason;
  EXPECT_NE(said.find("a majority of the voters does not answer"), std::string::npos) << said;
  for (std::size_t other = 0; other < 3; ++other) {
    const std::string address = "n" + std::to_string(other + 1) + ":2380";
    EXPECT_EQ(said.find(address) != std::string::npos, other != node) << said;
  }
}

}  // namespace
}  // namespace aspen::replica
