#include "node/history/revision_bump.h"

#include <gtest/gtest.h>

namespace aspen::history {
namespace {

constexpr WallTime some_day{1'900'000'000'000'000'000};
constexpr Duration second = std::chrono::seconds(1);

TEST(RevisionBump, ExceedsBumpsAndWritesThatTheClusterNeverSaw) {
  std::int64_t issued = 5;
  for (int i = 0; i < 10; ++i) {
    issued = bumped_revision(issued, some_day + i * second) + clock_revisions_per_second - 1;
    EXPECT_GT(bumped_revision(5, some_day + (i + 1) * second), issued);
  }
}

TEST(RevisionBump, GrowsWithTimeAlsoAheadOfTheClock) {
  constexpr std::int64_t known = 1'000'000'000'000'000;
  EXPECT_GT(bumped_revision(known, some_day), known + 10'000'000'000'000);
  EXPECT_EQ(bumped_revision(known, some_day + second),
            bumped_revision(known, some_day) + clock_revisions_per_second);
}

TEST(RevisionBump, IsLargeWithAnUnsetClock) {
  EXPECT_EQ(bumped_revision(5, WallTime{}), 10'000'000'000'005);
}

TEST(RevisionBump, HeadroomEndsAtTheClock) {
  EXPECT_EQ(revision_ahead(5, 100, some_day), 105);
  EXPECT_LT(revision_ahead(bumped_revision(5, some_day), constant_bump, some_day + second),
            bumped_revision(5, some_day + 2 * second));
}

}  // namespace
}  // namespace aspen::history
