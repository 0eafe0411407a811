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

TEST(FlushPaceTest, ALogThatWaitsForSpaceShortensTheInterval) {
  FlushPace pace;
  pace.flushed(flush_time);
  pace.hurry();
  EXPECT_FALSE(pace.due(true, flush_time));
  EXPECT_TRUE(pace.due(true, flush_time + FlushPace::hurried_interval));
  EXPECT_FALSE(pace.due(false, flush_time + FlushPace::hurried_interval));
}

}  // namespace
}  // namespace aspen::replica
