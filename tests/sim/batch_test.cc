#include "tests/sim/batch.h"

#include <gtest/gtest.h>

#include <fstream>

#include "node/base/assert.h"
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

struct Numbers {
  std::uint64_t runs = 0;
  void add(const Numbers& other) { runs += other.runs; }
};
struct Violated {
  const char* check = "";
  std::string text;
};
struct Report {
  std::optional<Violated> violation = {};
  std::uint64_t trace_hash = 0;
  Numbers counters{1};
};

TEST(Batch, AddsUpWhatWorkersCounted) {
  const auto summary =
      run_seeds<Numbers>({.seeds = 250, .jobs = 3}, [](std::uint64_t) { return Report(); });
  EXPECT_FALSE(summary.failure);
  EXPECT_EQ(summary.seeds, 250U);
  EXPECT_EQ(summary.twice, 2U);
  EXPECT_EQ(summary.counters.runs, 250U);
}

TEST(Batch, NamesSeedWhoseAssertionFailed) {
  const auto summary = run_seeds<Numbers>({.jobs = 2}, [](std::uint64_t seed) {
    ASPEN_ASSERT(seed != 18);
    return Report();
  });
  ASSERT_TRUE(summary.failure);
  EXPECT_EQ(summary.failure->seed, 18U);
  EXPECT_EQ(summary.failure->check, "assertion");
  EXPECT_NE(summary.failure->text.find("seed != 18"), std::string::npos) << summary.failure->text;
}

TEST(Batch, NoticesSeedThatTakesAnotherCourse) {
  std::uint64_t executions = 0;
  const auto summary = run_seeds<Numbers>(
      {.first = 150}, [&executions](std::uint64_t) { return Report{.trace_hash = ++executions}; });
  ASSERT_TRUE(summary.failure);
  EXPECT_EQ(summary.failure->seed, 200U);
  EXPECT_EQ(summary.failure->check, "same seed, same trace");
}

}  // namespace
}  // namespace aspen::sim
