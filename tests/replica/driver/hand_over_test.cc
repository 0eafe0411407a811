// A leader hands over by its own will: its disk is the slow one, or it is drained.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "node/wire/raft_codec.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* slow_disk_words = "transferring leadership: this node's disk is slow";

class HandOverTest : public ::testing::Test {
 protected:
  explicit HandOverTest(std::size_t nodes = 3) : cluster(nodes) {
    cluster.init();
    first = cluster.leader().value();
  }

  // A client writes one key after the other through `at`, for that long or until `done`.
  bool write_for(std::size_t at, Duration length, const std::function<bool()>& done) {
    const Instant end = cluster.world.now() + length;
    SimNode::Answer pending;
    while (cluster.world.now() < end) {
      if (done()) return true;
      if (pending == nullptr || pending->has_value()) {
        if (pending != nullptr && !**pending) errors.push_back((**pending).error());
        pending = cluster.at(at).put("k" + std::to_string(++written), "v", seconds(10));
      }
      cluster.run_for(milliseconds(10));
    }
    return done();
  }
  bool leads(std::size_t node) { return cluster.leader() == node; }
  bool led_by_another(std::size_t than) {
    const std::optional<std::size_t> leader = cluster.leader();
    return leader.has_value() && leader != than;
  }
  void drain(std::size_t node) {
    std::optional<Result<HandedOver>> answer;
    cluster.at(node).raft.ask_from_outside(
        HandOver{AfterHandOver::lead_no_more},
        [&answer](const Result<HandedOver>& done) { answer = done; });
    ASSERT_TRUE(cluster.run_until([&] { return answer.has_value(); }));
    ASSERT_TRUE(answer->has_value()) << answer->error().what;
  }
  [[nodiscard]] std::size_t other(std::size_t step) const {
    return (first + step) % cluster.nodes.size();
  }
  std::size_t warned(std::size_t node) {
    return static_cast<std::size_t>(
        std::ranges::count(cluster.at(node).log_sink.warnings, std::string(slow_disk_words)));
  }

  SimCluster cluster;
  std::size_t first = 0;
  std::size_t written = 0;
  std::vector<Error> errors;
};

// Goal: whoever has it drained means the node that had this directory before. Method: it is added
// after that.
TEST_F(HandOverTest, ANodeWithoutAClusterIsNotDrained) {
  SimCluster fresh(1);
  std::optional<Result<HandedOver>> answer;
  fresh.at(0).raft.ask_from_outside(HandOver{AfterHandOver::lead_no_more},
                                    [&answer](const Result<HandedOver>& done) { answer = done; });
  ASSERT_TRUE(fresh.run_until([&] { return answer.has_value(); }));
  EXPECT_TRUE(answer->has_value());
  fresh.init();
  EXPECT_EQ(fresh.at(0).phase(), NodePhase::running);
}

TEST_F(HandOverTest, ALeaderWhoseOwnDiskIsTheSlowOneHandsOver) {
  cluster.at(first).disk_latency = milliseconds(200);
  EXPECT_FALSE(write_for(first, seconds(4), [&] { return !leads(first); }));
  EXPECT_TRUE(write_for(first, seconds(4), [&] { return !leads(first); }));
  EXPECT_EQ(warned(first), 1U);
  EXPECT_FALSE(write_for(first, seconds(30), [&] { return leads(first); }));
  EXPECT_TRUE(errors.empty()) << errors.front().what;
}

// Also a leader that has just taken over.
TEST_F(HandOverTest, ALeaderWhoseDiskHangsHandsOverWithinTwoElectionTimeouts) {
  std::size_t leader = first;
  for (int round = 0; round < 2; ++round) {
    cluster.at(leader).disk_latency = seconds(10);
    const std::size_t client = (leader + 1) % 3;
    ASSERT_TRUE(write_for(client, 2 * ReplicaOptions{}.election_timeout,
                          [&] { return led_by_another(leader); }));
    cluster.at(leader).disk_latency = {};
    cluster.run_for(seconds(25));
    leader = cluster.leader().value();
  }
  EXPECT_TRUE(errors.empty()) << errors.front().what;
}

TEST_F(HandOverTest, EqualSlownessEverywhereChangesNothing) {
  for (const auto& node : cluster.nodes) node->disk_latency = milliseconds(200);
  EXPECT_FALSE(write_for(first, seconds(40), [&] { return !leads(first); }));
  EXPECT_TRUE(errors.empty()) << errors.front().what;
}

// The leader and one other: every quorum of the rest has a slow disk, too.
TEST_F(HandOverTest, ALeaderThatTheOthersCouldNotOutrunKeepsTheLeadership) {
  cluster.at(first).disk_latency = milliseconds(200);
  cluster.at(other(1)).disk_latency = milliseconds(200);
  EXPECT_FALSE(write_for(first, seconds(40), [&] { return !leads(first); }));
}

// A quorum without the leader does not exist: it would hand over to a node that waits for it.
TEST_F(HandOverTest, ALeaderThatEveryQuorumNeedsKeepsTheLeadership) {
  cluster.at(first).disk_latency = milliseconds(200);
  cluster.at(other(1)).crash();
  EXPECT_FALSE(write_for(first, seconds(20), [&] { return !leads(first); }));
}

// Goal: the leadership does not wander on. Method: whoever leads has the slow disk.
TEST_F(HandOverTest, ANodeThatWasHandedTheLeadershipKeepsItForAWhile) {
  cluster.at(first).disk_latency = milliseconds(200);
  ASSERT_TRUE(write_for(other(1), seconds(8), [&] { return !leads(first); }));
  cluster.run_until([&] { return cluster.leader().has_value(); });
  const std::size_t second = cluster.leader().value();
  cluster.at(first).disk_latency = {};
  cluster.at(second).disk_latency = milliseconds(200);
  EXPECT_FALSE(write_for(first, seconds(50), [&] { return !leads(second); }));
  EXPECT_TRUE(write_for(first, seconds(20), [&] { return !leads(second); }));
}

// ---- drained nodes

// Goal: a drained node that is elected hands over. Method: the only other voter alive lags, so it
// cannot win.
TEST_F(HandOverTest, ADrainedNodeThatIsElectedHandsOverAtOnce) {
  drain(first);
  ASSERT_TRUE(cluster.run_until([&] { return led_by_another(first); }));
  const std::size_t second = cluster.leader().value();
  const std::size_t third = 3 - first - second;
  cluster.isolate(third);
  ASSERT_FALSE(write_for(second, seconds(1), [] { return false; }));
  cluster.at(second).crash();
  cluster.heal();
  bool elected = false;
  cluster.run_until([&] {
    elected = elected || leads(first);
    return leads(third);
  });
  EXPECT_TRUE(elected);
  EXPECT_TRUE(leads(third));
  EXPECT_EQ(cluster.at(first).phase(), NodePhase::draining);
  EXPECT_FALSE(write_for(third, seconds(20), [&] { return !leads(third); }));
  EXPECT_TRUE(errors.empty()) << errors.front().what;
}

// It leads on: the others are not there, or cannot take over.
TEST_F(HandOverTest, ADrainedNodeThatAloneCanLeadLeads) {
  drain(first);
  ASSERT_TRUE(cluster.run_until([&] { return led_by_another(first); }));
  const std::size_t second = cluster.leader().value();
  const std::size_t third = 3 - first - second;
  cluster.lose = [&](const OutgoingCast& cast) {  // nobody votes for the third, or hands it over
    const auto is = [&](std::size_t node) { return cast.to == cluster.at(node).id(); };
    const bool votes =
        cast.type == wire::cast_raft && is(first) &&
        std::holds_alternative<raft::PreVote>(wire::decode_raft(cast.payload).value());
    const bool summons =
        cast.type == wire::cast_raft && is(third) &&
        std::holds_alternative<raft::TimeoutNow>(wire::decode_raft(cast.payload).value());
    return votes || summons;
  };
  cluster.at(second).crash();
  ASSERT_TRUE(cluster.run_until([&] { return leads(first); }));
  const Term term = cluster.at(first).view().raft.soft.term;
  EXPECT_FALSE(write_for(third, seconds(30), [&] { return !leads(first); }));
  EXPECT_EQ(cluster.at(first).view().raft.soft.term, term);
  EXPECT_GT(written, 200U);
  EXPECT_TRUE(errors.empty()) << errors.front().what;
}

// Goal: two drained nodes do not throw the leadership to and fro while a third could have it.
TEST_F(HandOverTest, AmongDrainedNodesTheOneThatIsNotLeadsInTheEnd) {
  drain(first);
  ASSERT_TRUE(cluster.run_until([&] { return led_by_another(first); }));
  const std::size_t second = cluster.leader().value();
  drain(second);
  const std::size_t third = 3 - first - second;
  ASSERT_TRUE(cluster.run_until([&] { return leads(third); }));
  const Term before = cluster.at(third).view().raft.soft.term;
  cluster.isolate(third);
  ASSERT_TRUE(cluster.run_until([&] { return led_by_another(third); }));
  cluster.run_for(seconds(60));
  cluster.heal();
  ASSERT_TRUE(cluster.run_until([&] { return leads(third); }));
  EXPECT_FALSE(write_for(third, seconds(60), [&] { return !leads(third); }));
  EXPECT_LT(cluster.at(third).view().raft.soft.term.value, before.value + 25);
}

TEST_F(HandOverTest, ADrainedNodeStaysDrainedWhenItsReplicaStartsAgain) {
  drain(first);
  SimNode& node = cluster.at(first);
  for (const actor::ActorStats& actor : node.system->snapshot()) {
    if (actor.type.find("RaftActor") == std::string::npos) continue;
    ASSERT_TRUE(node.system->fail_actor(actor.id, {Code::failed_precondition, "for the test"}));
  }
  ASSERT_TRUE(cluster.run_until([&] { return node.view().running; }));
  EXPECT_EQ(node.phase(), NodePhase::draining);
  const auto answer = node.put("k", "v", seconds(5));
  ASSERT_TRUE(cluster.succeeds(answer));
}

class AloneWithALearner : public ::testing::Test {};

TEST_F(AloneWithALearner, TheOnlyVoterKeepsTheLeadership) {
  SimCluster cluster(2);
  cluster.init(1);
  const auto added = cluster.at(0).control(
      membership::Change{
          membership::AddMember{{}, "n2:2380", {}, Role::learner, membership::Binding::at_once, {}},
          {}},
      seconds(5));
  ASSERT_TRUE(cluster.succeeds(added));
  cluster.at(0).disk_latency = milliseconds(200);
  for (int i = 0; i < 100; ++i) {
    const auto answer = cluster.at(0).put("k", "v", seconds(5));
    ASSERT_TRUE(cluster.succeeds(answer));
  }
  EXPECT_EQ(cluster.leader(), 0U);
  for (const std::string& line : cluster.at(0).log_sink.warnings) EXPECT_NE(line, slow_disk_words);
}

}  // namespace
}  // namespace aspen::replica
