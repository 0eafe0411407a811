#include "node/replica/disk/disk_budget.h"

#include <gtest/gtest.h>

#include "node/kv/command.h"

namespace aspen::replica {
namespace {

class DiskBudgetTest : public testing::Test {
 protected:
  static constexpr std::uint64_t mib = 1024 * 1024;

  static Entry entry_of(const kv::Request& request) {
    return {{Term(1), Index(1)},
            EntryKind::command,
            kv::encode_command({}, kv::encode_request(request))};
  }
  std::string described(DiskBudget& budget) {
    budget.measure(sizes, Instant());
    return budget.describe();
  }

  std::uint64_t free = 1000 * mib;
  bool lacks_inodes = false;
  Volume data{[this] { return free; }, "/data", [this] { return lacks_inodes; }};
  DiskBudget disk{data, std::nullopt, 192 * mib};
  DiskBudget::Sizes sizes{.state_bytes = 500 * mib,
                          .log_bytes = 3 * mib,
                          .log = {.spare_bytes = 16 * mib},
                          .preallocated_bytes = 100 * mib,
                          .log_is_written = true};
};

TEST_F(DiskBudgetTest, NamesTheVolumeAndWhatFillsIt) {
  EXPECT_EQ(described(disk), "");
  free = 12 * mib;
  disk.set_checkpoint_bytes(7 * mib);
  EXPECT_EQ(described(disk),
            "the disk is full: 12.0 MiB are free, 204.0 MiB are needed (volume of /data: state "
            "500.0 MiB, log 3.0 MiB, spare log segments 16.0 MiB, checkpoints 7.0 MiB)");
}

TEST_F(DiskBudgetTest, AFullLogVolumeIsNotTakenForAQuota) {
  DiskBudget apart(data, Volume{[] { return 5 * mib; }, "/data/log"}, 192 * mib);
  sizes.log_refused = true;
  EXPECT_EQ(described(apart),
            "the disk is full: 5.0 MiB are free, 128.0 MiB are needed (volume of /data/log: log "
            "3.0 MiB, spare log segments 16.0 MiB)");
  EXPECT_NE(described(disk).find("appear free: check for a file system quota"), std::string::npos);
}

TEST_F(DiskBudgetTest, InodesExplainAFailedWriteAndNothingElse) {
  lacks_inodes = true;  // some file systems always say so
  EXPECT_EQ(described(disk), "");
  disk.set_state_refused(true);
  EXPECT_TRUE(described(disk).starts_with("the disk is full: no inodes are free (volume of /data"));
}

TEST_F(DiskBudgetTest, AFullDiskTakesPutsUntilItIsExhausted) {
  kv::PutRequest put;
  put.key = "key";
  put.value = std::string(mib, 'v');
  const std::vector<Entry> puts(20, entry_of(put));
  kv::DeleteRangeRequest erase;
  erase.key = "key";
  const std::vector<Entry> deletes(3, entry_of(erase));
  free = 116 * mib;
  ASSERT_TRUE(disk.measure(sizes, Instant()).full);
  EXPECT_EQ(disk.take(puts), 5U) << "a quarter of the 20 MiB above half of the reserve";
  EXPECT_EQ(disk.take(deletes), 3U);
  free = 90 * mib;
  ASSERT_TRUE(disk.measure(sizes, Instant()).exhausted);
  EXPECT_EQ(disk.take(puts), 7U) << "one window of those in flight";
  disk.measure(sizes, Instant());
  EXPECT_EQ(disk.take(puts), 0U);
  EXPECT_EQ(disk.take(deletes), 3U);
}

TEST_F(DiskBudgetTest, AnExhaustedDiskTakesDeletesAsFarAsTheLogIsPreallocated) {
  free = 0;
  sizes.preallocated_bytes = 1000;
  disk.measure(sizes, Instant());
  EXPECT_TRUE(disk.take_delete(800));
  sizes.log_is_written = false;  // the log does not know of that entry yet
  disk.measure(sizes, Instant());
  EXPECT_FALSE(disk.take_delete(800));
  sizes.log_is_written = true;
  disk.measure(sizes, Instant());
  EXPECT_TRUE(disk.take_delete(800));
}

TEST_F(DiskBudgetTest, RefusesAFlushThatWouldStopTheStateStore) {
  free = 10 * mib;
  EXPECT_TRUE(disk.may_flush());
  disk.set_unflushed_bytes(20 * mib);
  EXPECT_FALSE(disk.may_flush());
}

TEST_F(DiskBudgetTest, CompactionsLeaveTheSpaceOfAnIncomingSnapshot) {
  EXPECT_FALSE(disk.compaction_space(204 * mib).full);
  EXPECT_TRUE(disk.compaction_space(203 * mib).full);
  sizes.promised_bytes = 900 * mib;
  disk.measure(sizes, Instant());
  EXPECT_EQ(disk.compaction_space(free).usable_bytes, 100 * mib);
  EXPECT_TRUE(disk.compaction_space(free).full);
}

}  // namespace
}  // namespace aspen::replica
