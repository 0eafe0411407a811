#include "node/replica/snapshots/log_retention.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "tests/contract/memory_log_store.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

// The log has 1,000 entries, of which 10 are normally kept. A snapshot was requested at index 100.
class Retention : public testing::Test {
 protected:
  static constexpr std::uint64_t entry_bytes = 100;

  void SetUp() override {
    LogBatch batch;
    batch.hard_state = HardState{Term(1), {}};
    for (std::uint64_t i = 1; i <= 1000; ++i) {
      batch.entries.push_back(
          {{Term(1), Index(i)}, EntryKind::command, Bytes(std::string(entry_bytes - 32, 'e'))});
    }
    ASSERT_TRUE(log.append(batch).has_value());
    peer.peer.id = NodeId(2);
    peer.active = true;
    peer.state = raft::ProgressState::snapshot;
    ASSERT_EQ(retention.snapshot_requested(peer.peer.id, Index(100), now), Index(100));
  }
  std::uint64_t purged() {
    retention.update({peer}, now);
    return retention.purge(log, sizes).through.value;
  }

  contract::MemoryLogStore log;
  LogRetention retention{{10 * entry_bytes, UINT64_MAX}};
  LogRetention::Sizes sizes{1000 * entry_bytes, UINT64_MAX};
  raft::PeerMetrics peer;
  Instant now;
};

TEST_F(Retention, LastsUntilTheMemberHasReplayedTheLog) {
  EXPECT_EQ(purged(), 100U);
  peer.state = raft::ProgressState::probe;
  EXPECT_EQ(purged(), 100U);
  peer.state = raft::ProgressState::replicate;
  peer.match = Index(500);
  peer.caught_up = true;
  EXPECT_EQ(purged(), 500U);
  peer.match = Index(995);
  EXPECT_EQ(purged(), 990U);
  EXPECT_EQ(retention.snapshot_requested(NodeId(3), Index(1000), now), Index(1000));
}

TEST_F(Retention, SurvivesAShortSilenceOnly) {
  now = now + seconds(3600);
  EXPECT_EQ(purged(), 100U);
  peer.active = false;
  now = now + seconds(119);
  EXPECT_EQ(purged(), 100U);
  now = now + seconds(1);
  EXPECT_EQ(purged(), 990U);
}

TEST_F(Retention, IsLimitedByTheStateAndTheDisk) {
  sizes.headroom_bytes = 200 * entry_bytes;
  EXPECT_EQ(purged(), 400U) << "half of the log's size and the headroom";
  sizes.state_bytes = 40 * entry_bytes;
  EXPECT_EQ(purged(), 800U);
}

TEST_F(Retention, YieldsToTheDisksBudgetBelowEveryOtherLimit) {
  sizes.disk_bytes_max = 5 * entry_bytes;
  EXPECT_EQ(purged(), 995U);
  EXPECT_EQ(LogRetention({UINT32_MAX, UINT64_MAX}).purge(log, sizes).through, Index(995));
}

TEST_F(Retention, IsLimitedByTheLogStoreButNotBelowFourTimesTheUsual) {
  LogRetention limited({10 * entry_bytes, entry_bytes});
  ASSERT_EQ(limited.snapshot_requested(peer.peer.id, Index(100), now), Index(100));
  EXPECT_EQ(limited.purge(log, sizes).through, Index(960));
}

TEST_F(Retention, RetriesAndOtherMembersShareASnapshotUntilItIsOvertaken) {
  EXPECT_EQ(retention.snapshot_requested(peer.peer.id, Index(200), now), Index(100));
  EXPECT_EQ(retention.snapshot_requested(NodeId(3), Index(300), now), Index(100));
  EXPECT_FALSE(retention.purge(log, sizes).overtakes);
  sizes.state_bytes = 0;
  EXPECT_TRUE(retention.purge(log, sizes).overtakes);
  EXPECT_FALSE(retention.purge(log, sizes).overtakes) << "it is reported once";
  EXPECT_EQ(retention.snapshot_requested(peer.peer.id, Index(1000), now), Index(1000));
}

}  // namespace
}  // namespace aspen::replica
