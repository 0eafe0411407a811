// Leases on three nodes: the time that is left survives whoever leads, and nobody's lease ends
// early.
#include <gtest/gtest.h>

#include "node/kv/command.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class Leases : public ::testing::Test {
 protected:
  Leases() {
    cluster.init();
    first = cluster.leader().value();
  }

  Result<CommandReply> run(std::size_t at, const kv::Request& request) {
    const SimNode::Answer answer = cluster.at(at).ask_to(request, seconds(10));
    EXPECT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
    return std::move(**answer);
  }
  void must(std::size_t at, const kv::Request& request) {
    const auto done = run(at, request);
    ASSERT_TRUE(done.has_value()) << done.error().what;
  }
  // Grants a lease through one node, and attaches a key through another one.
  void hold(kv::LeaseId lease, std::int64_t ttl_s) {
    must(other(1), kv::LeaseGrantRequest{lease, ttl_s});
    granted = cluster.world.now();
    kv::PutRequest put;
    put.key = "held";
    put.lease = lease;
    must(other(2), put);
  }
  std::int64_t renew(std::size_t at, kv::LeaseId lease) {
    std::optional<Result<LeaseRenewed>> answer;
    cluster.at(at).raft.ask_from_outside(
        RenewLease{lease, cluster.world.now() + seconds(10)},
        [&answer](const Result<LeaseRenewed>& done) { answer = done; });
    EXPECT_TRUE(cluster.run_until([&] { return answer.has_value(); }));
    return answer->has_value() ? (*answer)->ttl_s : -1;
  }
  // Whether the node says so; one that has not caught up says nothing.
  bool says(std::size_t at, std::int64_t count) {
    const auto read = cluster.at(at).get_local("held");
    return read.has_value() && std::get<kv::RangeResponse>(read->result).count == count;
  }
  // How long the key lives, as a node sees it.
  Duration lives_until_gone(std::size_t at) {
    EXPECT_TRUE(cluster.run_until([&] { return says(at, 0); }));
    return cluster.world.now() - granted;
  }
  [[nodiscard]] std::size_t other(std::size_t step) const {
    return (first + step) % cluster.nodes.size();
  }

  SimCluster cluster{3};
  std::size_t first = 0;  // who leads at the beginning
  Instant granted;
};

TEST_F(Leases, AKeyGoesWithItsLeaseAndNotBefore) {
  hold(7, 5);
  const Duration lived = lives_until_gone(other(1));
  EXPECT_GE(lived, seconds(5));
  EXPECT_LT(lived, milliseconds(5500));
}

TEST_F(Leases, ARenewalThroughAnyNodeCountsFromThen) {
  hold(7, 5);
  cluster.run_for(seconds(4));
  for (const std::size_t step : {0U, 1U, 2U}) EXPECT_EQ(renew(other(step), 7), 5);
  EXPECT_EQ(renew(other(1), 8), 0);
  const Duration lived = lives_until_gone(other(2));
  EXPECT_GE(lived, seconds(9));
  EXPECT_LT(lived, milliseconds(9500));
}

TEST_F(Leases, ARenewalDoesNotWaitForTheDiskOfAFollower) {
  hold(7, 5);
  cluster.at(other(1)).disk_latency = seconds(40);
  must(first, kv::LeaseGrantRequest{8, 60});
  for (int round = 0; round < 15; ++round) {
    cluster.run_for(seconds(2));
    const Instant asked = cluster.world.now();
    ASSERT_EQ(renew(other(1), 7), 5) << round;
    EXPECT_EQ(renew(other(1), 9), 0);
    EXPECT_LT(cluster.world.now() - asked, milliseconds(100));
  }
  EXPECT_TRUE(says(first, 1));
}

// As with a leader of release 0.5.0.
TEST_F(Leases, ARenewalIsAnsweredWithoutTheResultOfTheLeader) {
  hold(7, 5);
  cluster.lose = [](const OutgoingCast& cast) { return cast.type == wire::cast_renewed; };
  EXPECT_EQ(renew(other(1), 7), 5);
}

TEST_F(Leases, TheTimeThatIsLeftSurvivesTheLeader) {
  hold(7, 20);
  cluster.run_for(seconds(12));
  cluster.at(first).crash();
  const Duration lived = lives_until_gone(other(1));
  EXPECT_GE(lived, seconds(20));
  EXPECT_LT(lived, seconds(22));
}

TEST_F(Leases, TheTimeThatIsLeftSurvivesARestartOfAll) {
  hold(7, 60);
  cluster.run_for(seconds(40));
  for (const auto& node : cluster.nodes) node->crash();
  for (const auto& node : cluster.nodes) node->start();
  const Duration lived = lives_until_gone(other(1));
  EXPECT_GE(lived, seconds(60));
  EXPECT_LT(lived, seconds(75));
}

TEST_F(Leases, TheFirstGrantWorksWhileAMemberIsDown) {
  cluster.at(other(1)).crash();
  must(other(2), kv::LeaseGrantRequest{7, 5});
}

TEST_F(Leases, TimeStandsStillWhileNothingCommits) {
  hold(7, 10);
  for (const auto& node : cluster.nodes) node->disk_latency = seconds(14);
  const SimNode::Answer stuck = cluster.at(first).put("k", "v", seconds(60));
  cluster.run_for(seconds(13));
  ASSERT_FALSE(stuck->has_value());
  for (const auto& node : cluster.nodes) node->disk_latency = {};
  EXPECT_EQ(renew(other(1), 7), 10);
}

TEST_F(Leases, AnAbandonedLeaseExpiresOnDisksThatAreAlwaysSlowAndBusy) {
  hold(7, 5);
  for (const auto& node : cluster.nodes) node->disk_latency = seconds(2);
  for (int round = 0; round < 100 && !says(first, 0); ++round) {
    ASPEN_MAYBE(cluster.at(first).put("k", "v", seconds(60)) != nullptr);
    cluster.run_for(milliseconds(300));
  }
  EXPECT_TRUE(says(first, 0));
}

TEST_F(Leases, NobodyLosesALeaseThatCouldNotBeRenewed) {
  hold(7, 10);
  cluster.run_for(seconds(2));
  for (std::size_t i = 0; i < 3; ++i) cluster.isolate(i);
  cluster.run_for(seconds(60));
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }));
  EXPECT_EQ(renew(other(1), 7), 10);
  EXPECT_TRUE(says(other(1), 1));
}

}  // namespace
}  // namespace aspen::replica
