#include "node/replica/log/disk_comparison.h"

#include <gtest/gtest.h>

namespace aspen::replica {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A leader that writes one entry after the other.
class Leader {
 public:
  // Writes for as long as that, each with these times.
  void write_for(Duration length, Duration own, Duration others) {
    const Instant end = now + length;
    while (now < end) write(own, others);
  }
  void write(Duration own, Duration others) {
    ++number;
    disks.begin(Index(number), raft::IoId(number), now);
    const Instant begun = now;
    if (others <= own) pass(others), hold_others();
    pass(begun + own - now);
    disks.own_disk_holds(raft::IoId(number), now);
    pass(milliseconds(5));
  }
  void hold_others() {
    if (disks.awaited()) disks.others_hold(now);
  }
  void pass(Duration duration) {
    const Instant end = now + duration;
    for (; now + milliseconds(100) <= end; disks.tick(now)) now += milliseconds(100);
    now = end;
  }
  bool slow() const { return disks.too_slow(now).has_value(); }

  DiskComparison disks;
  Instant now{1'000'000'000};
  std::uint64_t number = 0;
};

TEST(DiskComparison, ADiskThatIsFarBehindTheOthersForLongIsTooSlow) {
  Leader leader;
  leader.write_for(seconds(4), milliseconds(100), milliseconds(5));
  EXPECT_FALSE(leader.slow());
  leader.write_for(seconds(2), milliseconds(100), milliseconds(5));
  ASSERT_TRUE(leader.slow());
  const DiskTimes times = *leader.disks.too_slow(leader.now);
  EXPECT_EQ(times, (DiskTimes{milliseconds(100), milliseconds(5)}));
}

TEST(DiskComparison, SlownessThatTheOthersShareIsNone) {
  Leader leader;
  leader.write_for(seconds(60), milliseconds(400), milliseconds(101));
  EXPECT_FALSE(leader.slow());
  leader.write_for(seconds(60), seconds(2), seconds(3));  // a quorum needs this disk
  EXPECT_FALSE(leader.slow());
}

TEST(DiskComparison, AQuietFastSystemIsNeverSlow) {
  Leader leader;
  leader.write_for(seconds(60), milliseconds(19), Duration{});
  EXPECT_FALSE(leader.slow());
}

// A disk that hangs completes nothing that could be measured.
TEST(DiskComparison, ADiskThatHangsIsTooSlowBeforeItsWriteEnds) {
  Leader leader;
  leader.write_for(seconds(2), milliseconds(2), milliseconds(3));
  leader.pass(milliseconds(50));
  leader.disks.begin(Index(1000), raft::IoId(1000), leader.now);
  leader.pass(milliseconds(3));
  leader.hold_others();
  leader.pass(seconds(4));
  EXPECT_FALSE(leader.slow());
  leader.pass(seconds(2));
  ASSERT_TRUE(leader.slow());
  EXPECT_GT(leader.disks.too_slow(leader.now)->own, seconds(5));
}

TEST(DiskComparison, AWriteHangsOnceItIsATimeoutBehindTheOthers) {
  const auto hangs = [](Duration others, Duration behind) {
    Leader leader;
    leader.disks.begin(Index(1), raft::IoId(1), leader.now);
    leader.pass(others);
    leader.hold_others();
    leader.pass(behind);
    return leader.disks.hung(leader.now, seconds(1)).has_value();
  };
  EXPECT_FALSE(hangs(milliseconds(3), milliseconds(900)));
  EXPECT_TRUE(hangs(milliseconds(3), seconds(1)));
  EXPECT_FALSE(hangs(seconds(3), seconds(2))) << "the others are slow too";
}

TEST(DiskComparison, OneStallAmongFastWritesDecidesNothing) {
  Leader leader;
  for (int i = 0; i < 20; ++i) {
    leader.write(milliseconds(900), milliseconds(3));
    leader.write_for(seconds(1), milliseconds(3), milliseconds(3));
    EXPECT_FALSE(leader.slow());
  }
  leader.write(milliseconds(900), milliseconds(3));
  leader.pass(seconds(10));  // and then nothing to write
  EXPECT_FALSE(leader.slow());
}

TEST(DiskComparison, AFewFastWritesAmongSlowOnesDoNotHideThem) {
  Leader leader;
  for (int i = 0; i < 20; ++i) {
    leader.write_for(milliseconds(900), milliseconds(100), milliseconds(3));
    leader.write_for(milliseconds(40), milliseconds(3), milliseconds(3));
  }
  leader.write(milliseconds(100), milliseconds(3));
  EXPECT_TRUE(leader.slow());
}

TEST(DiskComparison, AProcessThatStoodStillProvesNothing) {
  Leader leader;
  leader.write(milliseconds(3), milliseconds(3));
  leader.pass(milliseconds(50));
  leader.disks.begin(Index(1000), raft::IoId(1000), leader.now);
  leader.pass(milliseconds(1));
  leader.hold_others();
  leader.now += seconds(30);
  leader.disks.tick(leader.now);
  EXPECT_FALSE(leader.slow());
  EXPECT_FALSE(leader.disks.hung(leader.now, seconds(1)).has_value());
}

TEST(DiskComparison, SlowTimesFarApartDoNotAddUp) {
  Leader leader;
  for (int i = 0; i < 10; ++i) {
    leader.write(seconds(3), milliseconds(3));
    leader.pass(seconds(70));
    EXPECT_FALSE(leader.slow());
  }
}

TEST(DiskComparison, AfterAHandOverItIsCalmForAWhile) {
  Leader leader;
  leader.disks.handed_over(leader.now);
  leader.write_for(seconds(59), milliseconds(100), milliseconds(5));
  EXPECT_TRUE(leader.slow());
  EXPECT_TRUE(leader.disks.calm(leader.now));
  leader.write_for(seconds(2), milliseconds(100), milliseconds(5));
  EXPECT_FALSE(leader.disks.calm(leader.now));
}

TEST(DiskComparison, WhatWasMeasuredUnderAnotherLeadershipCountsNoMore) {
  Leader leader;
  leader.write_for(seconds(6), milliseconds(100), milliseconds(5));
  ASSERT_TRUE(leader.slow());
  leader.disks.forget();
  EXPECT_FALSE(leader.slow());
  EXPECT_FALSE(leader.disks.awaited().has_value());
  leader.write_for(seconds(4), milliseconds(100), milliseconds(5));
  EXPECT_FALSE(leader.slow());
}

// The completion of an earlier write says nothing about the one that is followed.
TEST(DiskComparison, ACompletionOfAnEarlierWriteIsIgnored) {
  Leader leader;
  leader.disks.begin(Index(5), raft::IoId(3), leader.now);
  leader.pass(milliseconds(1));
  leader.disks.own_disk_holds(raft::IoId(2), leader.now);
  EXPECT_EQ(leader.disks.awaited(), Index(5));
  leader.disks.own_disk_holds(raft::IoId(4), leader.now);
  EXPECT_FALSE(leader.disks.awaited().has_value());
}

}  // namespace
}  // namespace aspen::replica
