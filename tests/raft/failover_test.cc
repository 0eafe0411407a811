// The early election after a report that the leader is down: rule P16.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <variant>
#include <vector>

#include "tests/raft/solo.h"

namespace aspen::raft {
namespace {

// Node 1 leads, and all logs are equal. No test ticks unless it says so.
Cluster led_by_first(std::uint64_t nodes, std::uint64_t seed = 1) {
  Cluster cluster(nodes, seed);
  cluster.make_leader(1);
  cluster.settle();
  return cluster;
}

void report_first_down(Cluster& cluster, const std::vector<std::uint64_t>& followers) {
  for (const std::uint64_t n : followers) {
    cluster.turn(n, {PeerDown{NodeId(1)}});
    cluster.settle();
  }
}

Term term_at_node(Cluster& cluster, std::uint64_t n) {
  return cluster.node(n).metrics().soft.term;
}

// Node 1 of five follows node 2 in term 1, is told that it is down, and becomes a candidate.
Solo candidate_after_report() {
  Solo s(5);
  s.from(2, Heartbeat{Term(1), Index(), ReadId(), Epoch(1)});
  s.turn({PeerDown{NodeId(2)}});
  s.from(3, PreVoteReply{Term(2), true});
  s.from(4, PreVoteReply{Term(2), true});
  s.durable();
  return s;
}

TEST(Failover, SurvivorsElectInOneTermWithoutATickInAnyOrder) {
  for (std::vector<std::uint64_t> order : {std::vector<std::uint64_t>{2, 3}, {2, 3, 4, 5}}) {
    do {
      Cluster cluster = led_by_first(order.size() + 1);
      const Term before = term_at_node(cluster, 1);
      cluster.crash(1);
      report_first_down(cluster, order);
      ASSERT_NE(cluster.leader(), 0U) << testing::PrintToString(order);
      EXPECT_EQ(term_at_node(cluster, cluster.leader()).value, before.value + 1);
    } while (std::next_permutation(order.begin(), order.end()));
  }
}

TEST(Failover, SimultaneousReportsYieldOneCandidate) {
  Cluster cluster = led_by_first(5);
  cluster.crash(1);
  std::set<NodeId> candidates;
  cluster.passes = [&candidates](const Packet& packet) {
    if (std::holds_alternative<Vote>(packet.message)) candidates.insert(packet.from.id);
    return true;
  };
  for (std::uint64_t n = 2; n <= 5; ++n) cluster.turn(n, {PeerDown{NodeId(1)}});
  cluster.settle();
  EXPECT_EQ(candidates, std::set<NodeId>{NodeId(5)});
  EXPECT_EQ(cluster.leader(), 5U);
}

TEST(Failover, TheLongestLogWinsWithoutATick) {
  for (const std::uint64_t behind : {2U, 3U}) {
    for (const std::uint64_t first : {2U, 3U}) {
      Cluster cluster = led_by_first(3);
      cluster.passes = [behind](const Packet& packet) { return packet.to.id.value != behind; };
      cluster.propose(1);
      cluster.settle();
      cluster.crash(1);
      cluster.passes = [](const Packet&) { return true; };
      report_first_down(cluster, {first, 5 - first});
      EXPECT_EQ(cluster.leader(), 5 - behind);
    }
  }
}

TEST(Failover, AMinorityBeginsNoTermAndFollowsAgain) {
  Cluster cluster = led_by_first(5);
  const Term before = term_at_node(cluster, 1);
  report_first_down(cluster, {4, 5});
  EXPECT_EQ(cluster.node(5).metrics().soft.role, RoleState::pre_candidate);
  for (int i = 0; i < 50; ++i) {
    cluster.tick_all();
    cluster.settle();
  }
  for (std::uint64_t n = 1; n <= 5; ++n) {
    EXPECT_EQ(term_at_node(cluster, n), before);
    EXPECT_EQ(cluster.node(n).metrics().soft.leader, NodeId(1));
  }
}

TEST(Failover, OnlyAReportAboutTheLeaderCountsAndItsNextMessageCancelsIt) {
  Solo s(3);
  const Heartbeat heartbeat{Term(1), Index(), ReadId(), Epoch(1)};
  const auto grants = [&s] {
    s.from(3, PreVote{Term(2), log_id(1, 1)});
    return s.sent<PreVoteReply>(3)->granted;
  };
  s.from(2, heartbeat);
  s.turn({PeerDown{NodeId(3)}, PeerLink{peer_id(2), false}});
  EXPECT_FALSE(grants());
  s.turn({PeerDown{NodeId(2)}});
  EXPECT_TRUE(grants());
  s.from(2, heartbeat);
  EXPECT_FALSE(grants());
  EXPECT_EQ(s.leader(), 2U);
}

TEST(Failover, ALiveLeaderThatWasReplacedServesNoReadAndCommitsNothing) {
  Cluster cluster = led_by_first(3);
  cluster.passes = [](const Packet& p) { return p.from.id.value != 1 && p.to.id.value != 1; };
  report_first_down(cluster, {2, 3});
  ASSERT_GT(cluster.leader(), 1U);
  ASSERT_TRUE(cluster.node(1).leads());
  cluster.propose(cluster.leader());
  cluster.settle();
  cluster.passes = [](const Packet&) { return true; };
  const std::uint64_t read = cluster.read(1);
  const std::uint64_t write = cluster.propose(1);
  cluster.settle();
  EXPECT_FALSE(cluster.node(1).grant(read));
  ASSERT_NE(cluster.node(1).completion(write), nullptr);
  EXPECT_NE(cluster.node(1).completion(write)->outcome, Outcome::committed);
}

TEST(Failover, ASplitVoteIsRetriedAfterOneToTwoHeartbeats) {
  Solo s = candidate_after_report();
  s.from(3, VoteReply{Term(2), true});
  s.from(4, VoteReply{Term(2), false});
  EXPECT_EQ(s.role(), RoleState::candidate);
  s.from(5, VoteReply{Term(2), false});
  s.ticks(small_tuning().heartbeat_ticks - 1);
  EXPECT_EQ(s.role(), RoleState::follower);
  s.ticks(small_tuning().heartbeat_ticks);
  EXPECT_EQ(s.role(), RoleState::pre_candidate);
}

TEST(Failover, ARestartedLeaderIsAskedForItsVote) {
  Solo s(3);
  s.from(2, Heartbeat{Term(1), Index(), ReadId(), Epoch(1)});
  s.turn({PeerDown{NodeId(2)}});
  s.from(2, PreVoteReply{Term(2), true});
  EXPECT_NE(s.sent<Vote>(2), nullptr);
  s.durable();
  s.from(2, VoteReply{Term(2), true});
  EXPECT_EQ(s.role(), RoleState::leader);
}

}  // namespace
}  // namespace aspen::raft
