#include "node/replica/state/flush_pace.h"

#include <gtest/gtest.h>

namespace aspen::replica {
namespace {

constexpr Instant flush_time = Instant() + std::chrono::seconds(1000);

TEST(FlushPaceTest, ChangesReachTheDiskAfterSomeTime) {
  FlushPace pace;
  pace.flushed(flush_time);
  pace.applied(100);
  EXPECT_FALSE(pace.due(true, flush_time + FlushPace::interval - Duration(1)));
  EXPECT_TRUE(pace.due(true, flush_time + FlushPace::interval));
  EXPECT_FALSE(pace.due(false, flush_time + FlushPace::interval)) << "the disk has it all";
}

TEST(FlushPaceTest, MuchThatIsNotOnTheDiskWaitsForNoTime) {
  FlushPace pace;
  pace.flushed(flush_time);
  pace.applied(limits::unflushed_bytes_max - 1);
  EXPECT_FALSE(pace.due(true, flush_time));
  pace.applied(1);
  EXPECT_TRUE(pace.due(true, flush_time));
  pace.flushed(flush_time);
  EXPECT_FALSE(pace.due(true, flush_time));
}

TEST(FlushPaceTest, DeletedSpaceIsGivenBackAtOnce) {
  FlushPace pace;
  pace.flushed(flush_time);
  pace.cleaned();
  EXPECT_TRUE(pace.due(false, flush_time));
  pace.flushed(flush_time);
  EXPECT_FALSE(pace.due(false, flush_time));
}

TEST(FlushPaceTest, TheRoomAskedForGrowsWithWhatIsWritten) {
  FlushPace pace;
  const std::uint64_t least = pace.room_bytes();
  EXPECT_GT(least, 0U) << "a file has a size of its own";
  pace.applied(1000);
  EXPECT_GE(pace.room_bytes(), least + 1000);
  pace.applied(1ULL << 40U);
  EXPECT_LE(pace.room_bytes(), 64ULL << 20U) << "the buffers hold no more";
}

}  // namespace
}  // namespace aspen::replica
