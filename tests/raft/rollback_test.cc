// A follower returns with an older copy of its data directory (P15).
#include <gtest/gtest.h>

#include "tests/raft/solo.h"

namespace aspen::raft {
namespace {

AppendReply refusal(Epoch epoch, std::uint64_t last) {
  return AppendReply{Term(2), epoch, false, Index(last), Term(last > 1 ? 2 : 1), Index(last)};
}
AppendReply acceptance(Epoch epoch, std::uint64_t match) {
  return AppendReply{Term(2), epoch, true, Index(match), Term()};
}

// Node 2 has acknowledged entries 1 to 4. Node 3 stays silent.
class RollbackTest : public testing::Test {
 protected:
  RollbackTest() {
    for (const std::uint64_t request : {7U, 8U}) s.propose(request);
    s.durable();
    s.from(2, acceptance(epoch_of(s, 0), 4));
  }
  [[nodiscard]] PeerMetrics peer() const { return s.core.metrics().peers[0]; }
  void reconnect() { s.turn({PeerLink{peer_id(2), true}}); }

  Solo s = settled_leader();
};

TEST_F(RollbackTest, IsReportedOnceAndTheEntriesAreSentAgain) {
  reconnect();
  const AppendReply refused = refusal(peer().epoch, 2);
  s.from(2, refused);
  EXPECT_EQ(s.out.rollbacks, (std::vector<Rollback>{{NodeId(2), Index(4), Index(2)}}));
  EXPECT_TRUE(peer().lost_data);
  EXPECT_EQ(s.commit(), Index(4));
  ASSERT_NE(s.sent<Append>(2), nullptr);
  EXPECT_EQ(s.sent<Append>(2)->prev, log_id(2, 2));
  EXPECT_TRUE(s.from(2, refused).rollbacks.empty());
  s.from(2, acceptance(peer().epoch, 4));
  EXPECT_FALSE(peer().lost_data);
}

TEST_F(RollbackTest, ADelayedRefusalIsNoRollback) {
  const Epoch old = peer().epoch;
  EXPECT_TRUE(s.from(2, refusal(old, 2)).rollbacks.empty());
  reconnect();
  EXPECT_TRUE(s.from(2, refusal(old, 2)).rollbacks.empty());
  EXPECT_EQ(peer().match, Index(4));
}

TEST_F(RollbackTest, DelayedAcknowledgementsOfLostEntriesCommitNothing) {
  reconnect();
  const Epoch old = peer().epoch;
  s.propose(9);
  s.durable();
  s.from(2, refusal(old, 2));
  s.from(2, acceptance(old, 5));
  s.from(2, HeartbeatReply{Term(2), old, ReadId(), Index(5)});
  EXPECT_EQ(peer().match, Index());
  EXPECT_EQ(s.commit(), Index(4));
  s.from(2, acceptance(peer().epoch, 5));
  EXPECT_EQ(s.commit(), Index(5));
}

TEST_F(RollbackTest, ThePeerConfirmsNoReadAndTakesNoLeadershipBeforeItHasCaughtUp) {
  reconnect();
  s.from(2, refusal(peer().epoch, 2));
  s.turn({Transfer{RequestId(20), NodeId(2)}});
  ASSERT_NE(s.completion(20), nullptr);
  EXPECT_EQ(s.completion(20)->refusal, Refusal::no_target);
  s.turn({Read{RequestId(21)}});
  EXPECT_TRUE(s.from(2, HeartbeatReply{Term(2), peer().epoch, ReadId(1), Index(3)}).reads.empty());
  EXPECT_EQ(s.from(2, acceptance(peer().epoch, 4)).reads.size(), 1U);
}

// What a copy of the data directory holds.
struct DiskCopy {
  explicit DiskCopy(const Node& node) : hard_state(node.hard_state), log(node.log) {}
  void restore(Cluster& c, std::uint64_t n) const {
    c.crash(n);
    c.node(n).hard_state = hard_state;
    c.node(n).log = log;
    c.restart(n);
  }

  HardState hard_state;
  std::vector<Entry> log;
};

void propose_some(Cluster& c, std::uint64_t n, int count) {
  for (int i = 0; i < count; ++i) c.propose(n);
  c.settle();
}

// Runs with reordered, duplicated and lost messages; the leader must not change.
void expect_caught_up(Cluster& c, std::uint64_t leader, std::uint64_t follower) {
  const Term term = c.node(leader).metrics().soft.term;
  for (int round = 0; round < 40; ++round) {
    c.tick_all();
    while (!c.network.empty()) {
      const std::size_t at = c.dice.below(c.network.size());
      if (c.dice.chance(1, 10)) c.network.push_back(c.network[at]);
      round < 5 && c.dice.chance(1, 5) ? c.drop(at) : c.deliver(at);
    }
  }
  ASSERT_TRUE(c.node(leader).leads());
  EXPECT_EQ(c.node(leader).metrics().soft.term, term);
  EXPECT_EQ(c.node(follower).log, c.node(leader).log);
  EXPECT_EQ(c.node(follower).applied, c.node(leader).metrics().last.index);
}

// With two nodes the leader has no quorum without that follower.
TEST(RolledBackFollower, CatchesUpUnderTheSameLeader) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    Cluster c(2 + seed % 2, seed);
    c.make_leader(1);
    propose_some(c, 1, 3);
    const DiskCopy copy(c.node(2));
    propose_some(c, 1, 5);
    copy.restore(c, 2);
    if (seed % 4 < 2) c.turn(1, {PeerLink{peer_id(2), true}});
    expect_caught_up(c, 1, 2);
    EXPECT_EQ(c.rollbacks, 1U);
  }
}

// The copy ends in uncommitted entries of an earlier term, beyond all that the node acknowledged.
TEST(RolledBackFollower, CatchesUpFromALongerLogThatConflicts) {
  Cluster c(3, 1);
  c.make_leader(1);
  c.passes = [](const Packet&) { return false; };
  propose_some(c, 1, 20);
  const DiskCopy copy(c.node(1));
  c.crash(1);
  c.passes = [](const Packet&) { return true; };
  for (int i = 0; i < 100 && c.leader() == 0; ++i) {
    c.tick_all();
    c.settle();
  }
  const std::uint64_t leader = c.leader();
  ASSERT_NE(leader, 0U);
  c.restart(1);
  propose_some(c, leader, 3);
  expect_caught_up(c, leader, 1);
  copy.restore(c, 1);
  c.turn(leader, {PeerLink{peer_id(1), true}});
  expect_caught_up(c, leader, 1);
  EXPECT_EQ(c.rollbacks, 1U);
}

TEST(RolledBackFollower, GetsASnapshotIfTheEntriesArePurged) {
  Tuning tuning = small_tuning();
  tuning.purge_entries = 1;
  Solo s = settled_leader(tuning);
  s.turn({Applied{Index(2), Index(2)}});
  ASSERT_EQ(s.core.metrics().purged.index, Index(2));
  s.turn({PeerLink{peer_id(2), true}});
  EXPECT_EQ(s.from(2, refusal(epoch_of(s, 0), 1)).rollbacks.size(), 1U);
  EXPECT_EQ(s.from(2, refusal(epoch_of(s, 0), 1)).snapshots.size(), 1U);
}

}  // namespace
}  // namespace aspen::raft
