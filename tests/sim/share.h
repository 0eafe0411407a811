// The checks that the tests of each level make of a share of its seeds.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <iostream>

#include "tests/sim/runner.h"
#include "tests/support/first_seed.h"

namespace aspen::sim {

inline Counters expect_clean(const Level& level, const Batch& batch, const RunOptions& options) {
  const Summary summary = run_batch(level, batch, options);
  std::cout << describe(level, summary, options);
  EXPECT_GT(summary.seeds, 0U);
  EXPECT_FALSE(summary.last.failed()) << summary.last.violation();
  return summary.counters;
}

// The same seeds each time, so a failure is the fault of the change. ASPEN_SIM_FIRST,
// ASPEN_SIM_SEEDS and ASPEN_SIM_SECONDS (of real time) make it a campaign.
inline void expect_clean_share(const Level& level, Profile profile, std::uint64_t seeds) {
  const Batch batch{
      .first = support::from_environment("ASPEN_SIM_FIRST", 1'000'000),
      .seeds = support::from_environment("ASPEN_SIM_SEEDS", seeds),
      .budget_s = static_cast<double>(support::from_environment("ASPEN_SIM_SECONDS", 0))};
  expect_clean(level, batch, {.profile = profile});
}

inline void expect_clean(const Report& report) {
  EXPECT_FALSE(report.failed()) << "seed " << report.seed << ": " << report.violation();
}

inline void expect_repeatable(const Level& level, std::uint64_t seeds, Time horizon) {
  std::uint64_t previous = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const Report once = level.run({.seed = seed, .horizon = horizon});
    const Report again = level.run({.seed = seed, .horizon = horizon});
    EXPECT_EQ(once.trace_hash, again.trace_hash) << "seed " << seed;
    EXPECT_EQ(once.counters.values, again.counters.values) << "seed " << seed;
    EXPECT_NE(once.trace_hash, previous) << "two seeds took one course";
    previous = once.trace_hash;
  }
}

}  // namespace aspen::sim
