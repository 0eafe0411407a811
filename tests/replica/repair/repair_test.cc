// Goal: a member whose state is damaged says so, serves nobody, and gets a sound state from another
// member with its identity, log and vote intact. Damage never reaches a sound member.
#include <gtest/gtest.h>

#include <algorithm>

#include "node/kv/command.h"
#include "node/kv/layout.h"
#include "node/replica/errors.h"
#include "tests/replica/pieces.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

class StateRepair : public testing::Test {
 protected:
  void SetUp() override {
    for (const auto& node : cluster.nodes) {
      node->system.reset();
      node->log_bytes_max = 64 * 1024;
      node->start();
    }
    cluster.init();
    for (std::size_t i = 0; i < 3; ++i) link(i);
    leader = cluster.leader().value();
    follower = (leader + 1) % 3;
    third = (leader + 2) % 3;
    put_some(leader, 100);
    ASSERT_TRUE(cluster.run_until([this] { return at(follower).view().raft.purged.index.value; }));
  }

  SimNode& at(std::size_t i) { return cluster.at(i); }
  void link(std::size_t i) {
    for (const auto& other : cluster.nodes) {
      if (other->index == i) continue;
      told(
          at(i).raft.tell(PeerLinkChanged{other->identity.identity->self, true, announced_format}));
    }
  }
  void put_some(std::size_t through, int count) {
    for (int i = 0; i < count; ++i) {
      const auto answer =
          at(through).put("key" + std::to_string(puts++), std::string(4096, 'v'), seconds(10));
      ASSERT_TRUE(cluster.succeeds(answer));
    }
  }
  void lose_snapshots() {
    cluster.lose = [](const OutgoingCast& cast) { return cast.type == wire::cast_snapshot; };
  }
  bool alarmed(std::size_t seen_by) { return !at(seen_by).view().standing->alarms.empty(); }
  bool said(std::size_t i, std::string_view words) {
    return std::ranges::any_of(at(i).log_sink.warnings, [words](const std::string& line) {
      return line.find(words) != std::string::npos;
    });
  }
  void expect_whole(std::size_t i, std::size_t sound) {
    ASSERT_TRUE(cluster.run_until([&] { return said(i, "replaced the damaged state"); }));
    ASSERT_TRUE(cluster.run_until([&] { return at(i).health.last.ready && !alarmed(sound); }));
    put_some(i, 3);
    cluster.run_for(seconds(1));
    EXPECT_FALSE(at(i).state.rotten());
    EXPECT_TRUE(at(i).state.rows() == at(sound).state.rows());
    EXPECT_FALSE(alarmed(sound));
    for (const auto& node : cluster.nodes) EXPECT_TRUE(node->fatal.errors.empty());
  }

  SimCluster cluster{3};
  std::size_t leader = 0;
  std::size_t follower = 0;
  std::size_t third = 0;
  int puts = 0;
};

TEST_F(StateRepair, TheScrubFindsWhatNoReadMeetsAndTheMemberRepairsItself) {
  const PeerId identity = at(follower).identity.identity->self;
  const Term term = at(leader).view().raft.soft.term;
  at(follower).state.rot("r");
  expect_whole(follower, leader);
  EXPECT_EQ(at(follower).identity.identity->self, identity);
  EXPECT_EQ(at(leader).view().raft.soft.term, term);
}

TEST_F(StateRepair, ADamagedMemberRaisesTheAlarmServesNobodyAndStillAcknowledges) {
  lose_snapshots();
  at(follower).state.rot("v");
  ASSERT_TRUE(cluster.run_until([this] { return alarmed(leader); }));
  EXPECT_FALSE(at(follower).health.last.ready);
  EXPECT_NE(at(follower).health.last.reason.find("the file of the rows 'v'"), std::string::npos);
  EXPECT_EQ(at(follower).get_local("key1").error(), error_corrupt);
  cluster.isolate(third);
  put_some(leader, 3);
  cluster.heal();
  cluster.lose = nullptr;
  expect_whole(follower, leader);
}

TEST_F(StateRepair, ADamagedLeaderTransfersTheLeadership) {
  lose_snapshots();
  at(leader).state.rot("k");
  ASSERT_TRUE(cluster.run_until([this] { return cluster.leader().value_or(leader) != leader; }));
  cluster.lose = nullptr;
  expect_whole(leader, follower);
}

TEST_F(StateRepair, AStateThatCannotBeOpenedIsReplacedAlsoBeyondTheLog) {
  at(follower).crash(0);
  at(follower).state.rot("");
  put_some(leader, 200);
  at(follower).start();
  link(follower);
  expect_whole(follower, leader);
  at(follower).crash(0);
  at(follower).start();
  EXPECT_TRUE(cluster.run_until([this] { return at(follower).health.last.ready; }));
}

TEST_F(StateRepair, AStateThatEndsBeforeTheLogBeginsIsReplaced) {
  at(follower).crash(0);
  StateBatch everything;
  everything.erase_range("a", "z");
  told(at(follower).state.write(everything));
  told(at(follower).state.flush());
  at(follower).start();
  expect_whole(follower, leader);
}

TEST_F(StateRepair, RowsThatContradictEachOtherAreDamage) {
  StateBatch batch;
  batch.put(kv::layout::key_row("key200"), kv::layout::encode(kv::layout::Meta{900, 900, 1, 0}));
  told(at(follower).state.write(batch));
  puts = 200;
  put_some(leader, 1);
  expect_whole(follower, leader);
}

TEST_F(StateRepair, ADamagedLeaderSendsNoSnapshot) {
  cluster.isolate(third);
  put_some(leader, 200);
  const Index needed = at(third).log->last();
  ASSERT_TRUE(cluster.run_until([&] { return at(leader).view().raft.purged.index > needed; }));
  // The audit alone notices this: no checksum fails, and no read needs the row.
  StateBatch batch;
  batch.erase(kv::layout::change_row({5, 0}));
  told(at(leader).state.write(batch));
  cluster.heal();
  expect_whole(leader, follower);
  EXPECT_TRUE(at(third).state.rows() == at(follower).state.rows());
  EXPECT_FALSE(said(third, "is damaged"));
}

TEST_F(StateRepair, TheDamagedStateGivesWayIfTheSnapshotLacksSpace) {
  at(follower).free_bytes = 2000;
  at(follower).state.rot("r");
  ASSERT_TRUE(cluster.run_until([this] { return !at(follower).state.get("mstate"); }));
  at(follower).free_bytes = UINT64_MAX;
  expect_whole(follower, leader);
}

TEST_F(StateRepair, TheLogGivesWayIfItKeepsTheSnapshotOut) {
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(cluster.succeeds(at(leader).put("more", "1", std::chrono::seconds(5))));
  }
  cluster.isolate(third);  // the snapshot alone proves that the entries are expendable
  cluster.run_for(std::chrono::seconds(3));
  const Index old = at(follower).log->last();
  at(follower).free_bytes = 2000;
  at(follower).log_faults.purgeable_bytes = 100'000'000;
  at(follower).state.rot("r");
  ASSERT_TRUE(at(follower).log->read(old, old, 1).has_value());
  EXPECT_TRUE(cluster.run_until([&] { return !at(follower).log->read(old, old, 1); }));
  at(follower).free_bytes = UINT64_MAX;
  ASSERT_TRUE(
      cluster.run_until([this] { return at(follower).state.rows() == at(leader).state.rows(); }));
}

TEST_F(StateRepair, WithoutASoundMemberItStopsAndKeepsItsFiles) {
  for (const auto& node : cluster.nodes) node->state.rot("r");
  ASSERT_TRUE(cluster.run_until([this] { return !at(follower).fatal.errors.empty(); }));
  EXPECT_EQ(at(follower).fatal.errors.front().code, Code::corrupt);
  EXPECT_TRUE(said(follower, "restore a backup"));
  EXPECT_TRUE(at(follower).state.get(kv::layout::key_row("key1")).value().has_value());
}

TEST(StateRepairAlone, ASingleMemberChecksItsOwnFilesAndStops) {
  SimCluster cluster(1);
  cluster.init();
  cluster.at(0).state.rot("r");
  ASSERT_TRUE(cluster.run_until([&] { return !cluster.at(0).fatal.errors.empty(); }));
  EXPECT_EQ(cluster.at(0).fatal.errors.front().code, Code::corrupt);
}

TEST(StateReplacement, WaitsForTheOtherMembersWhereARepairGivesUp) {
  Pieces pieces;
  std::optional<Instant> repaired_at;
  Repair repair(pieces.consensus, pieces.place, repaired_at);
  repair.begin("deleted", Index(1));
  pieces.clock.advance(seconds(60));
  EXPECT_FALSE(repair.ask());
  pieces.place.replaces_state = true;
  EXPECT_TRUE(repair.ask());
}

}  // namespace
}  // namespace aspen::replica
