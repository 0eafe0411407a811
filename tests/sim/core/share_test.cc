// A share of the simulator in every test run, with the same seeds each time: a red one is the fault
// of the change. Fresh seeds are for campaigns: aspen-sim run --seeds N.
#include <gtest/gtest.h>

#include "tests/sim/core/runner.h"
#include "tests/sim/share.h"

namespace aspen::sim {
namespace {

TEST(Simulator, SeedsAreClean) {
  expect_clean_share(BatchOptions(), 600);
}

TEST(Simulator, StormyAndCalmSeedsAreClean) {
  for (const Profile profile : {Profile::storm, Profile::calm}) {
    expect_clean(BatchOptions{{.seeds = 20}, {profile, 20 * second}});
  }
}

// Seeds that found a mistake, of the product or of a check, when they were fresh.
TEST(Simulator, SeedsThatFoundSomethingAreClean) {
  // A leader and a follower whose disks hang go by a configuration that no disk was given yet.
  const Report report = run_seed(463'845'512, {});
  EXPECT_FALSE(report.violation) << report.violation->check << ": " << report.violation->text;
}

TEST(Simulator, SameSeedTakesSameCourse) {
  const RunOptions options{.horizon = 20 * second};
  std::uint64_t previous = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Report once = run_seed(seed, options);
    const Report again = run_seed(seed, options);
    EXPECT_EQ(once.trace_hash, again.trace_hash) << "seed " << seed;
    EXPECT_EQ(once.counters.events, again.counters.events) << "seed " << seed;
    EXPECT_NE(once.trace_hash, previous) << "two seeds took one course";
    previous = once.trace_hash;
  }
}

// Every family of faults and every kind of end really occurs.
TEST(Simulator, SeedsCoverFaultsAndEnds) {
  Counters sum;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    sum.add(run_seed(seed, {.horizon = 10 * second}).counters);
  }
  EXPECT_GT(sum.writes_done, 1000U);
  EXPECT_GT(sum.reads_done, 1000U);
  EXPECT_GT(sum.refused, 100U);
  EXPECT_GT(sum.unknown, 10U);
  EXPECT_GT(sum.elections, 60U);
  EXPECT_GT(sum.crashes, 50U);
  EXPECT_GT(sum.crashes_with_loss, 5U);
  EXPECT_GT(sum.pauses, 10U);
  EXPECT_GT(sum.cuts, 10U);
  EXPECT_GT(sum.leaders_reported_down, 20U);
  EXPECT_GT(sum.stalls, 10U);
  EXPECT_GT(sum.purges, 10U);
  EXPECT_GT(sum.changes, 50U);
  EXPECT_GT(sum.changes_refused, 20U);
  EXPECT_GT(sum.removed, 5U);
  EXPECT_GT(sum.transfers, 5U);
  EXPECT_GT(sum.lost_disks, 2U);
  EXPECT_GT(sum.lost_ends, 0U);
  EXPECT_GT(sum.snapshots, 10U);
  EXPECT_GT(sum.lease_keys_ended, 100U);
  EXPECT_GT(sum.changes_told, 1000U);
  EXPECT_GT(sum.watches_compacted, 2U);
}

}  // namespace
}  // namespace aspen::sim
