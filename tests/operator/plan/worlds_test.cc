// Random worlds with faults: what the planner must never do, and that it gets there in the end.
#include <gtest/gtest.h>

#include <cstdlib>
#include <numeric>

#include "tests/operator/crd/spec_samples.h"
#include "tests/operator/plan/errands.h"
#include "tests/operator/plan/world.h"
#include "tests/support/first_seed.h"

namespace aspen::plan::model {
namespace {

// Goal: no plan violates quorum safety, and every world converges once the faults stop.
// Method: worlds of consecutive seeds, as many as ASPEN_PLAN_SEEDS says.
TEST(Worlds, ArriveAtTheSpecificationAndNeverLoseQuorumByAPlan) {
  const char* const text = std::getenv("ASPEN_PLAN_SEEDS");
  const std::uint64_t seeds = text == nullptr ? 500 : std::strtoull(text, nullptr, 10);
  ASSERT_GT(seeds, 0U);
  Counts sum;
  for (auto seed = support::first_seed(); seed < support::first_seed() + seeds; ++seed) {
    World world(seed);
    const Result result = world.run();
    ASSERT_EQ(result.violation, "") << "operator-worlds --seed " << seed;
    for (std::size_t k = 0; k < sum.steps.size(); ++k) sum.steps[k] += result.counts.steps[k];
  }
  EXPECT_GT(std::accumulate(sum.steps.begin(), sum.steps.end(), std::size_t{0}), seeds);
}

// Goal: the worlds reach every step. Method: a fixed number of seeds, each step at least once.
TEST(Worlds, TakeEveryKindOfStepAndDrawEveryField) {
  Counts sum;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    World world(seed);
    const Result result = world.run();
    sum.recoveries += result.counts.recoveries;
    sum.fields.insert(result.counts.fields.begin(), result.counts.fields.end());
    sum.class_changes += result.counts.class_changes;
    sum.expansions += result.counts.expansions;
    sum.auto_growths += result.counts.auto_growths;
    sum.deletions += result.counts.deletions;
    sum.log_deletions += result.counts.log_deletions;
    sum.exchanges += result.counts.exchanges;
    for (std::size_t k = 0; k < sum.steps.size(); ++k) sum.steps[k] += result.counts.steps[k];
  }
  for (std::size_t k = 1; k < sum.steps.size(); ++k) EXPECT_GT(sum.steps[k], 0U) << "step " << k;
  EXPECT_GT(sum.recoveries, 10U);
  EXPECT_GT(sum.exchanges, 10U);
  EXPECT_GT(sum.log_deletions, 0U);
  EXPECT_GT(sum.expansions, 10U);
  EXPECT_GT(sum.auto_growths, 0U);
  EXPECT_GT(sum.deletions, 100U);
  EXPECT_GT(sum.class_changes, 10U);
  for (const api::FieldSample& each : api::field_samples())
    EXPECT_TRUE(sum.fields.contains(each.path)) << each.path;
}

// Goal: the invariant of deletion notices the rule of 0.5.0, where storage.retention decided.
TEST(Worlds, LoseDataIfTheResourceOwnsItsClaimsByDefault) {
  int losses = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    World world(seed);
    world.owners = [](const api::Cluster& cluster) {
      api::Cluster released = cluster;
      released.spec.storage.when_deleted = cluster.spec.storage.retention;
      return data_owners(released);
    };
    const std::string violation = world.run().violation;
    if (!violation.starts_with("deleting the resource loses acknowledged writes")) continue;
    if (losses++ == 0) RecordProperty("first_seed", std::to_string(seed));
  }
  EXPECT_GT(losses, 0);
}

// Campaigns found these: a Node that answers again in the second in which its member goes, a
// learner that knows a configuration from before its time, and a class change during hibernation.
TEST(Worlds, ThatOnceFailedAreClean) {
  for (const std::uint64_t seed : {36'026U, 493'805U, 493'269'464U}) {
    EXPECT_EQ(World(seed).run().violation, "") << "operator-worlds --seed " << seed;
  }
}

// Goal: no errand is run twice where that costs data, and each comes to its end.
TEST(Errands, AreRunOnceAndToTheirEnd) {
  const char* const text = std::getenv("ASPEN_PLAN_SEEDS");
  const std::uint64_t seeds = text == nullptr ? 500 : std::strtoull(text, nullptr, 10);
  Errands::Counts sum;
  for (auto seed = support::first_seed(); seed < support::first_seed() + seeds; ++seed) {
    Errands errands(seed);
    ASSERT_EQ(errands.run(), "") << "operator-worlds --errands --seeds 1 --from " << seed;
    sum.backups += errands.counts().backups;
    sum.switched += errands.counts().switched;
    sum.stopped += errands.counts().stopped;
  }
  EXPECT_GT(sum.backups, seeds);
  EXPECT_GT(sum.switched, seeds / 10);
  EXPECT_GT(sum.stopped, 0U);
}

}  // namespace
}  // namespace aspen::plan::model
