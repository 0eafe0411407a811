#include "tests/sim/batch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "node/base/assert.h"
#include "tests/sim/runner.h"
#include "tests/support/temporary_folder.h"

namespace aspen::sim {
namespace {

std::uint64_t next_in(const std::string& file) {
  std::ifstream in(file);
  std::string word;
  std::uint64_t next = 0;
  in >> word >> next;
  return word == "next" ? next : 0;
}

// Two workers, of which one is always ahead: `next` takes two steps at a time, from one odd number
// to another.
TEST(Campaign, FileKeepsUpWhileWorkersAreAheadOfEachOther) {
  const support::TemporaryFolder folder;
  Batch batch{.seeds = 1000, .campaign = folder.path() + "/campaign"};
  Campaign campaign(batch);
  campaign.save();
  for (std::uint64_t seed = 1; seed < batch.seeds; seed += 2) {
    campaign.clean(seed + 1);
    campaign.clean(seed);
    ASSERT_LT(seed + 2 - next_in(batch.campaign), Campaign::behind_max);
  }
}

TEST(Campaign, GoesOnBehindSeedsThatAreClean) {
  const support::TemporaryFolder folder;
  const Batch asked{.first = 5, .seeds = 100, .campaign = folder.path() + "/campaign"};
  Batch batch = asked;
  Campaign interrupted(batch);
  for (const std::uint64_t seed : {6U, 5U, 8U}) interrupted.clean(seed);
  interrupted.save();
  batch = asked;
  const Campaign resumed(batch);
  EXPECT_EQ(batch.first, 7U);
  EXPECT_EQ(batch.seeds, 98U);
}

TEST(Batch, AddsUpWhatWorkersCounted) {
  const Summary summary = run_seeds({.seeds = 250, .jobs = 3}, [](std::uint64_t seed) {
    Report report{seed};
    report.counters.values[Counters::slot(Total::faults)] = 1;
    return report;
  });
  EXPECT_FALSE(summary.last.failed());
  EXPECT_EQ(summary.seeds, 250U);
  EXPECT_EQ(summary.twice, 2U);
  EXPECT_EQ(summary.counters[Total::faults], 250U);
}

TEST(Batch, NamesSeedWhoseAssertionFailed) {
  const Summary summary = run_seeds({.jobs = 2}, [](std::uint64_t seed) {
    ASPEN_ASSERT(seed != 18);
    return Report{seed};
  });
  EXPECT_EQ(summary.last.seed, 18U);
  EXPECT_TRUE(summary.last.asserted());
  EXPECT_NE(summary.last.violation().find("seed != 18"), std::string::npos);
}

TEST(Batch, NoticesSeedThatTakesAnotherCourse) {
  std::uint64_t executions = 0;
  const Summary summary = run_seeds({.first = 150}, [&executions](std::uint64_t seed) {
    return Report{seed, ++executions};
  });
  EXPECT_EQ(summary.last.seed, 200U);
  EXPECT_STREQ(summary.last.check.data(), "same seed, same trace");
}

TEST(Runner, RangesAreReadAsTheyAreWritten) {
  const std::set<std::uint64_t> numbers{1, 3, 4, 5, 9, 10};
  EXPECT_EQ(to_ranges(numbers), "1,3-5,9-10");
  EXPECT_EQ(parse_ranges("1,3-5,9-10"), numbers);
  EXPECT_EQ(parse_ranges(""), std::set<std::uint64_t>{});
  EXPECT_FALSE(parse_ranges("1,x"));
  EXPECT_FALSE(parse_ranges("5-3"));
}

// It fails if fault 5 and operation 7 both happen, and lasts two seconds or more.
TEST(Runner, ShrinksAFailureToWhatItNeeds) {
  const Level level{{"toy"}, 60 * second, {}, [](const RunOptions& options) {
                      options.begun->faults = options.begun->operations = 10;
                      for (std::size_t i = 0; i < 10; ++i) options.begun->operation_ids[i] = i;
                      const Reduction& less = options.reduction;
                      const bool needed = less.faults.contains(5) || less.operations.contains(7);
                      Report report{options.seed};
                      if (!needed && options.horizon >= 2 * second) report.violate("toy", "");
                      return report;
                    }};
  testing::internal::CaptureStdout();
  EXPECT_EQ(minimise(level, {.seed = 3}, 0), 1);
  EXPECT_THAT(
      testing::internal::GetCapturedStdout(),
      testing::ContainsRegex("--profile toy --seed 3 --millis 20.. --without-faults 0-4,6-9 "
                             "--without-operations 0-6,8-9\n"));
}

}  // namespace
}  // namespace aspen::sim
