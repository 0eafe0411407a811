// A share of the seeds of Raft cores.
#include "tests/sim/share.h"

#include <gtest/gtest.h>

#include <array>

#include "tests/sim/core/world.h"

namespace aspen::sim::core {
namespace {

TEST(Simulator, SeedsAreClean) {
  expect_clean_share(level(), Profile::swarm, 600);
}

TEST(Simulator, StormyAndCalmSeedsAreClean) {
  for (const Profile profile : {Profile::storm, Profile::calm}) {
    expect_clean(level(), {.seeds = 20}, {.profile = profile, .horizon = 20 * second});
  }
}

// A leader and a follower whose disks hang go by a configuration that no disk was given yet.
TEST(Simulator, CommitByAnUnwrittenConfigurationIsClean) {
  constexpr auto ranges = std::to_array<FaultRange>({
      {Family::stall, second / 10, second, second / 2, 3 * second},
      {Family::change_voters, second / 20, second / 5},
  });
  std::uint64_t reached = 0;
  for (const std::uint64_t seed : {27U, 149U, 285U, 376U}) {  // one seed in 200 gets there
    const RunOptions options{seed, Profile::storm, 20 * second};
    Plan plan(options);
    plan.burst = 8;
    plan.faults.clear();
    plan.draw_faults(Prng(seed), ranges, SIZE_MAX);
    const Report report = World(plan, options).run();
    expect_clean(report);
    reached += report.counters[Site::quorum_of_unwritten_config];
  }
  EXPECT_GT(reached, 0U);
}

TEST(Simulator, SameSeedTakesSameCourse) {
  expect_repeatable(level(), 10, 20 * second);
}

// Every family of faults and every kind of end really occurs.
TEST(Simulator, SeedsCoverFaultsAndEnds) {
  const Counters sum = expect_clean(level(), {.seeds = 60}, {.horizon = 10 * second});
  EXPECT_GT(sum[Total::writes_acknowledged], 1000U);
  EXPECT_GT(sum[Total::reads_acknowledged], 1000U);
  EXPECT_GT(sum[Total::requests_refused], 100U);
  EXPECT_GT(sum[Total::outcomes_unknown], 10U);
  EXPECT_GT(sum[Total::leaders_elected], 60U);
  EXPECT_GT(sum[Total::partitions], 10U);
  EXPECT_GT(sum[Site::crash], 50U);
  EXPECT_GT(sum[Site::crash_with_loss], 5U);
  EXPECT_GT(sum[Site::paused], 10U);
  EXPECT_GT(sum[Site::leader_reported_down], 20U);
  EXPECT_GT(sum[Site::disk_stalled_or_slow], 10U);
  EXPECT_GT(sum[Site::log_purged], 10U);
  EXPECT_GT(sum[Site::configuration_changed], 50U);
  EXPECT_GT(sum[Site::change_or_transfer_refused], 20U);
  EXPECT_GT(sum[Site::removal_learned], 5U);
  EXPECT_GT(sum[Site::leadership_transferred], 5U);
  EXPECT_GT(sum[Site::disk_lost], 2U);
  EXPECT_GT(sum[Site::end_of_log_lost], 0U);
  EXPECT_GT(sum[Site::snapshot_installed], 10U);
}

}  // namespace
}  // namespace aspen::sim::core
