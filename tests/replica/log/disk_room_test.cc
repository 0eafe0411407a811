#include "node/replica/log/disk_room.h"

#include <gtest/gtest.h>

#include "node/base/limits.h"

namespace aspen::replica {
namespace {

constexpr std::uint64_t mib = 1024 * 1024;

TEST(DiskRoom, IsFullBelowItsReserveAndSaysTheNumbersThatCount) {
  DiskRoom disk(48 * mib);
  EXPECT_FALSE(disk.measured({48 * mib, mib, false, true}));
  EXPECT_EQ(disk.words(), "");
  EXPECT_TRUE(disk.measured({12 * mib + mib / 2, mib, false, true}));
  EXPECT_TRUE(disk.full());
  EXPECT_EQ(disk.words(), "the disk is full: 12.5 MiB are free, 51.0 MiB are needed");
}

// Each flush and each compaction of the state moves what is free a little.
TEST(DiskRoom, AFullDiskNeedsSomeMoreThanTheReserveToHaveRoomAgain) {
  DiskRoom disk(48 * mib);
  EXPECT_TRUE(disk.measured({47 * mib, mib, false, true}));
  EXPECT_FALSE(disk.measured({49 * mib, mib, false, true}));
  EXPECT_TRUE(disk.measured({51 * mib, mib, false, true}));
  EXPECT_FALSE(disk.full());
}

TEST(DiskRoom, ALogThatGetsNoRoomIsAFullDiskWhateverLooksFree) {
  DiskRoom disk(48 * mib);
  EXPECT_TRUE(disk.measured({3072 * mib, mib, true, true}));
  EXPECT_NE(disk.words().find("3.0 GiB appear free: check for a file system quota"),
            std::string::npos);
  EXPECT_TRUE(disk.measured({3072 * mib, mib, false, true}));
  EXPECT_FALSE(disk.full());
}

TEST(DiskRoom, TakesWhatMakesRoomAsLongAsTheLogHasSomeItself) {
  DiskRoom disk(48 * mib);
  EXPECT_TRUE(disk.measured({0, 1000, false, true}));
  EXPECT_TRUE(disk.take(Entries::make_room, 1, 800));
  EXPECT_FALSE(disk.take(Entries::make_room, 1, 800));
  // What was taken may still be on its way: the log does not know of it yet.
  EXPECT_FALSE(disk.measured({0, 1000, false, false}));
  EXPECT_FALSE(disk.take(Entries::make_room, 1, 800));
  EXPECT_FALSE(disk.measured({0, 1000, false, true}));
  EXPECT_TRUE(disk.take(Entries::make_room, 1, 800));
}

TEST(DiskRoom, TakesNoMoreThanAWindowOfWhatWasUnderWay) {
  DiskRoom disk(48 * mib);
  EXPECT_TRUE(disk.measured({0, 100 * mib, false, true}));
  EXPECT_TRUE(disk.take(Entries::under_way, 1, limits::window_bytes_max - 64));
  EXPECT_FALSE(disk.measured({0, 100 * mib, false, true}));
  EXPECT_FALSE(disk.take(Entries::under_way, 1, 1));
  EXPECT_TRUE(disk.take(Entries::make_room, 1, 1));
}

}  // namespace
}  // namespace aspen::replica
