// Three replicas, one of which has other data than the others: it is found, answers no client, and
// leads no more; the others go on. It repairs itself if a majority has outvoted it.
#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include "node/kv/command.h"
#include "node/replica/errors.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

class CorruptMember : public ::testing::Test {
 protected:
  CorruptMember() {
    for (const auto& node : cluster.nodes) {
      node->system.reset();
      node->log_bytes_max = 64 * 1024;
      node->start();
    }
    cluster.init();
    for (const auto& node : cluster.nodes) link(*node);
    leader = cluster.leader().value();
    for (const char* key : {"a", "b", "c"}) EXPECT_TRUE(put(leader, key));
  }

  void link(SimNode& node) {
    for (const auto& other : cluster.nodes) {
      if (other.get() == &node) continue;
      told(node.raft.tell(PeerLinkChanged{other->identity.identity->self, true, announced_format}));
    }
  }
  bool put(std::size_t at, const std::string& key) {
    const SimNode::Answer answer = cluster.at(at).put(key, "value of " + key, seconds(5));
    EXPECT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
    return (*answer)->has_value();
  }
  // The state of one node gets another value, as by a disk that returns what it was not given.
  void damage(std::size_t at) {
    contract::MemoryStateStore& state = cluster.at(at).state;
    const Row row = first_version(state);
    StateBatch batch;
    std::string text = row.value;
    text.back() ^= 1;
    batch.put(row.key, text);
    told(state.write(batch));
  }
  // No repair can end.
  void lose_snapshots() {
    cluster.lose = [](const OutgoingCast& cast) { return cast.type == wire::cast_snapshot; };
  }
  struct Row {
    std::string key;
    std::string value;
  };
  static Row first_version(const StateView& state) {
    const auto rows = state.iterator("v", "w");
    rows->seek("v");
    return {std::string(rows->key()), std::string(rows->value())};
  }
  [[nodiscard]] bool alarmed(std::size_t seen_by, std::size_t member) {
    const ReplicaView view = cluster.at(seen_by).view();
    for (const kv::Alarm& each : view.standing->alarms) {
      if (each.member == cluster.at(member).id()) return true;
    }
    return false;
  }
  static std::ptrdiff_t repairs(const SimNode& node) {
    return std::ranges::count_if(node.log_sink.warnings, [](const std::string& line) {
      return line.starts_with("replaced the damaged state");
    });
  }
  std::string error_of_get(std::size_t at) {
    const SimNode::ReadAnswer answer = cluster.at(at).get("b", seconds(5));
    EXPECT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
    return (*answer)->has_value() ? "" : (*answer)->error().what;
  }

  SimCluster cluster{3};
  std::size_t leader = 0;
};

TEST_F(CorruptMember, ItIsFoundAndAnswersNoClientWhileTheOthersGoOn) {
  const std::size_t bad = (leader + 1) % 3;
  const std::size_t good = (leader + 2) % 3;
  lose_snapshots();
  damage(bad);
  ASSERT_TRUE(cluster.run_until([&] { return alarmed(good, bad) && alarmed(bad, bad); }));
  EXPECT_EQ(error_of_get(bad), error_corrupt.what);
  EXPECT_EQ(cluster.at(bad).get_local("b").error(), error_corrupt);
  EXPECT_FALSE(put(bad, "d"));
  EXPECT_EQ(error_of_get(good), "");
  EXPECT_TRUE(put(leader, "d"));
  cluster.run_for(seconds(1));
  EXPECT_FALSE(cluster.at(bad).health.last.ready);
  EXPECT_NE(cluster.at(bad).health.last.reason.find("CORRUPT"), std::string::npos);
  EXPECT_TRUE(cluster.at(good).health.last.ready);
}

TEST_F(CorruptMember, ALeaderWithOtherDataHandsOver) {
  lose_snapshots();
  damage(leader);
  ASSERT_TRUE(cluster.run_until([&] {
    const auto now = cluster.leader();
    return now.has_value() && *now != leader && alarmed(*now, leader);
  }));
  cluster.run_for(seconds(5));
  EXPECT_NE(cluster.leader(), leader);
  EXPECT_EQ(error_of_get(leader), error_corrupt.what);
  EXPECT_EQ(error_of_get((leader + 1) % 3), "");
}

TEST_F(CorruptMember, AMemberThatAMajorityOutvotesRepairsItself) {
  for (const std::size_t bad : {(leader + 1) % 3, leader}) {
    const Row sound = first_version(cluster.at(bad).state);
    damage(bad);
    ASSERT_TRUE(cluster.run_until([&] {
      return first_version(cluster.at(bad).state).value == sound.value &&
             cluster.at(bad).health.last.ready && !alarmed((bad + 1) % 3, bad);
    }));
    const auto kept = cluster.at(bad).state.view_checkpoint("snapshots/outvoted");
    EXPECT_NE(first_version(*kept.value()).value, sound.value);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.at(bad).state.unverified_copy() == 0; }));
  }
}

TEST_F(CorruptMember, AnOutvotedMemberIsRepairedOnceAndKeepsTheOutvotedState) {
  SimNode& bad = cluster.at((leader + 1) % 3);
  const Row sound = first_version(bad.state);
  damage(bad.index);
  cluster.run_for(seconds(60));
  EXPECT_EQ(repairs(bad), 1);
  EXPECT_EQ(cluster.at(leader).log_sink.warnings.size(), 1U);
  const auto kept = bad.state.view_checkpoint("snapshots/outvoted");
  EXPECT_NE(first_version(*kept.value()).value, sound.value);
}

TEST_F(CorruptMember, AnOutvotedStateDoesNotGiveWayOnAFullDisk) {
  const std::size_t bad = (leader + 1) % 3;
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(put(leader, "k" + std::to_string(i)));
  cluster.at(bad).free_bytes = 2000;
  damage(bad);
  ASSERT_TRUE(cluster.run_until(
      [&] { return cluster.at(bad).health.last.reason.find("too small") != std::string::npos; }));
  cluster.run_for(seconds(60));
  EXPECT_FALSE(cluster.at(bad).state.rotten());
  cluster.at(bad).free_bytes = UINT64_MAX;
  EXPECT_TRUE(cluster.run_until([&] { return cluster.at(bad).health.last.ready; }));
}

// Of two that differ, either may be right.
TEST_F(CorruptMember, WithoutAMajorityNoStateIsReplaced) {
  const std::size_t follower = (leader + 1) % 3;
  cluster.isolate((leader + 2) % 3);
  const Row sound = first_version(cluster.at(follower).state);
  damage(leader);
  ASSERT_TRUE(cluster.run_until([&] { return alarmed(follower, follower); }));
  cluster.run_for(seconds(60));
  EXPECT_EQ(first_version(cluster.at(follower).state).value, sound.value);
  EXPECT_TRUE(alarmed(follower, follower));
}

TEST_F(CorruptMember, SoundMembersNeverGetTheAlarm) {
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(put(static_cast<std::size_t>(i % 3), "k" + std::to_string(i % 7)));
    if (i % 20 == 0) cluster.run_for(seconds(2));
  }
  for (std::size_t i = 0; i < 3; ++i) EXPECT_TRUE(cluster.at(i).view().standing->alarms.empty());
}

// A wrong value makes one member take the other branch of a transaction. Then the cluster is idle.
class DivergedRevision : public CorruptMember {
 protected:
  DivergedRevision() {
    damage(bad.index);
    told(bad.state.flush());
    bad.crash(0);  // empties the applier's cache, which has the right value
    bad.start();
    link(bad);
  }

  void transfer_leadership() {
    const membership::TransferRequest transfer{bad.id()};
    ASSERT_TRUE(cluster.succeeds(cluster.at(leader).control(transfer, seconds(5))));
  }
  void put_if_value_is(kv::CompareResult result, const std::string& value = "") {
    kv::TxnRequest txn;
    txn.compare.push_back({result, kv::CompareTarget::value, "a", "", 0, "value of a"});
    kv::PutRequest write;
    write.key = "d";
    write.value = value;
    txn.success.emplace_back().request = write;
    ASSERT_TRUE(cluster.succeeds(cluster.at(leader).ask_to(txn, seconds(5))));
  }
  void diverge_by(kv::Revision offset) {
    put_if_value_is(offset > 0 ? kv::CompareResult::not_equal : kv::CompareResult::equal);
    ASSERT_TRUE(cluster.run_until(
        [&] { return bad.view().revision == cluster.at(leader).view().revision + offset; }));
  }
  void expect_repair() {
    ASSERT_TRUE(cluster.run_until([&] { return repairs(bad) > 0; }));
    ASSERT_TRUE(cluster.run_until([&] { return bad.view().caught_up; }));
    EXPECT_EQ(bad.view().revision, cluster.at(leader).view().revision);
    cluster.run_for(seconds(30));
    for (const auto& node : cluster.nodes) EXPECT_EQ(repairs(*node), node.get() == &bad ? 1 : 0);
    EXPECT_TRUE(bad.view().standing->alarms.empty());
  }

  SimNode& bad = cluster.at((leader + 1) % 3);
};

TEST_F(DivergedRevision, AFollowerThatIsAheadIsRepaired) {
  diverge_by(1);
  expect_repair();
}

TEST_F(DivergedRevision, AFollowerThatIsBehindIsRepaired) {
  diverge_by(-1);
  expect_repair();
}

TEST_F(DivergedRevision, ALeaderThatIsAheadIsRepaired) {
  transfer_leadership();
  diverge_by(1);
  expect_repair();
}

TEST_F(DivergedRevision, ALeaderThatIsBehindIsRepaired) {
  transfer_leadership();
  diverge_by(-1);
  expect_repair();
}

// Whether the member leads, the offset of its revision, and whether the compaction is at the higher
// of the two revisions, which only some members accept.
class DivergedAndCompacted : public DivergedRevision,
                             public testing::WithParamInterface<std::tuple<bool, int, bool>> {};

TEST_P(DivergedAndCompacted, OnlyThatMemberGetsTheAlarmAndWritesLeadToItsRepair) {
  const auto [leads, offset, at_higher] = GetParam();
  if (leads) transfer_leadership();
  diverge_by(offset);
  const auto [lower, higher] =
      std::minmax({bad.view().revision, cluster.at(leader).view().revision});
  const SimNode::Answer answer = cluster.at(leader).compact(at_higher ? higher : lower, seconds(5));
  ASSERT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
  ASSERT_TRUE(
      cluster.run_until([&] { return !cluster.at(leader).view().standing->alarms.empty(); }));
  for (int i = 0; i < 20; ++i) {
    const ReplicaView view = cluster.at(leader).view();
    for (const kv::Alarm& alarm : view.standing->alarms) EXPECT_EQ(alarm.member, bad.id());
    cluster.run_for(seconds(1));
  }
  ASSERT_TRUE(put(leader, "e"));
  expect_repair();
}

INSTANTIATE_TEST_SUITE_P(All, DivergedAndCompacted,
                         testing::Combine(testing::Bool(), testing::Values(-1, 1),
                                          testing::Bool()));

// A client compacts to the current revision after each write, five times a second.
class FrequentCompaction : public DivergedRevision {
 protected:
  template <class Condition>
  bool compact_until(SimNode& node, Condition done) {
    for (int i = 0; i < 300 && !done(); ++i) {
      put(node.index, "e");
      const SimNode::Answer answer = node.compact(node.view().revision, seconds(5));
      EXPECT_TRUE(cluster.run_until([&] { return answer->has_value(); }));
      cluster.run_for(std::chrono::milliseconds(200));
    }
    return done();
  }
};

TEST_F(FrequentCompaction, TheComparisonGoesOnWhileAMemberIsDown) {
  cluster.isolate((leader + 2) % 3);
  EXPECT_TRUE(compact_until(cluster.at(leader), [&] { return alarmed(leader, bad.index); }));
}

TEST_F(FrequentCompaction, AFollowerThatIsBehindIsFoundWhileAMemberIsDown) {
  diverge_by(-1);
  cluster.isolate((leader + 2) % 3);
  EXPECT_TRUE(compact_until(cluster.at(leader), [&] { return alarmed(leader, bad.index); }));
}

// Whether the member leads, the offset of its revision, and whether the client is connected to it.
class DivergedUnderFrequentCompaction
    : public FrequentCompaction,
      public testing::WithParamInterface<std::tuple<bool, int, bool>> {};

TEST_P(DivergedUnderFrequentCompaction, OnlyThatMemberGetsTheAlarmAndIsRepaired) {
  const auto [leads, offset, serves_client] = GetParam();
  const std::size_t other = (leader + 2) % 3;
  if (leads) transfer_leadership();
  if (offset != 0) diverge_by(offset);
  ASSERT_TRUE(compact_until(serves_client ? bad : cluster.at(other),
                            [&] { return alarmed(other, bad.index); }));
  ASSERT_TRUE(compact_until(cluster.at(other), [&] {
    EXPECT_FALSE(alarmed(other, other) || alarmed(other, leader));
    return repairs(bad) > 0 && !alarmed(other, bad.index);
  }));
  expect_repair();
}

INSTANTIATE_TEST_SUITE_P(All, DivergedUnderFrequentCompaction,
                         testing::Combine(testing::Bool(), testing::Values(-1, 0, 1),
                                          testing::Bool()));

// Clients write and compact to the current revision without waiting for a response, so a round trip
// can take longer than a revision is kept. The parameter is the seed.
class DivergedOverSlowLinks : public DivergedRevision,
                              public testing::WithParamInterface<std::uint64_t> {
 protected:
  unsigned one_of(const std::vector<unsigned>& values) {
    return values.at(prng.below(values.size()));
  }

  Prng prng{GetParam()};
};

TEST_P(DivergedOverSlowLinks, OnlyThatMemberGetsTheAlarmAndIsRepaired) {
  using std::chrono::milliseconds;
  cluster.lose = [](const OutgoingCast& cast) { return cast.type == wire::cast_digest; };
  if (prng.chance(1, 2)) transfer_leadership();
  const kv::Revision sign = prng.chance(1, 2) ? 1 : -1;
  const kv::Revision distance = one_of({0, 1, 3, 20});
  for (kv::Revision offset = 1; offset <= distance; ++offset) diverge_by(sign * offset);
  for (const auto& node : cluster.nodes)
    node->network_latency = milliseconds(one_of({0, 15, 40, 75}));
  const milliseconds step(one_of({30, 100, 250}));
  const unsigned put_percent = one_of({10, 50, 100});
  const unsigned compact_percent = one_of({10, 50, 100});
  const bool physical = prng.chance(1, 4);
  std::size_t client = prng.below(3);

  for (Duration passed{}; passed < seconds(120) && repairs(bad) == 0; passed += step) {
    if (passed >= seconds(2)) cluster.lose = nullptr;
    if (alarmed(client, client)) client = leader;
    SimNode& node = cluster.at(client);
    if (prng.chance(put_percent, 100)) node.put("e", "value", seconds(5));
    if (prng.chance(compact_percent, 100)) {
      const kv::CompactRequest request{node.view().revision, physical};
      node.propose(
          {Bytes(kv::encode_request(request)), cluster.world.now() + seconds(5), physical});
    }
    cluster.run_for(step);
    ASSERT_FALSE(alarmed(leader, leader) || alarmed(leader, (leader + 2) % 3));
  }
  ASSERT_EQ(repairs(bad), 1);
  cluster.run_for(seconds(10));
  expect_repair();
}

INSTANTIATE_TEST_SUITE_P(Seeds, DivergedOverSlowLinks, testing::Range<std::uint64_t>(0, 50));

// The parameter is the size of a value. The larger ones fill the quota in about a second.
class HeldHistory : public CorruptMember, public testing::WithParamInterface<std::size_t> {};

TEST_P(HeldHistory, DoesNotExceedTheQuota) {
  for (const auto& node : cluster.nodes) {
    node->crash();
    node->quota_bytes = 1'000'000;
    node->start();
    link(*node);
  }
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }));
  SimNode& node = cluster.at(cluster.leader().value());
  for (int i = 0; i < 300; ++i) {
    const SimNode::Answer answer = node.put("e", std::string(GetParam(), 'v'), seconds(5));
    cluster.run_for(std::chrono::milliseconds(100));
    ASSERT_TRUE(done(answer)) << i;
    node.compact(node.view().revision, seconds(5));
  }
}

INSTANTIATE_TEST_SUITE_P(Sizes, HeldHistory, testing::Values(20'000, 60'000, 80'000, 100'000));

TEST_F(CorruptMember, ALeaderThatHasNeverReachedOneMemberRaisesAndClearsAlarms) {
  const std::size_t bad = (leader + 1) % 3;
  cluster.isolate((leader + 2) % 3);
  for (const std::size_t i : {leader, bad}) {
    cluster.at(i).crash();
    cluster.at(i).start();
  }
  for (const auto& [at, peer] : {std::pair(leader, bad), std::pair(bad, leader)}) {
    const PeerId id = cluster.at(peer).identity.identity->self;
    told(cluster.at(at).raft.tell(PeerLinkChanged{id, true, announced_format}));
  }
  ASSERT_TRUE(put(leader, "d"));
  damage(bad);
  ASSERT_TRUE(cluster.run_until([&] { return alarmed(bad, bad) || alarmed(bad, leader); }));
  damage(bad);  // restores the value
  EXPECT_TRUE(cluster.run_until([&] { return !alarmed(bad, bad) && !alarmed(bad, leader); }));
}

// Without a restart of the replica, its watches would ignore the revisions that come again.
TEST_F(DivergedRevision, ACatchUpSnapshotThatLowersTheRevisionIsARepair) {
  cluster.lose = [](const OutgoingCast& cast) { return cast.type == wire::cast_digest; };
  diverge_by(1);
  cluster.isolate(bad.index);
  for (int i = 0; i < 100; ++i)
    put_if_value_is(kv::CompareResult::not_equal, std::string(4096, 'v'));
  ASSERT_TRUE(cluster.run_until(
      [&] { return cluster.at(leader).view().raft.purged.index > bad.view().applied; }));
  cluster.heal();
  expect_repair();
}

}  // namespace
}  // namespace aspen::replica
