// Checks of a share of seeds, for the tests of both simulators. `options` choose the simulator.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <iostream>

#include "tests/support/first_seed.h"

namespace aspen::sim {

void expect_clean(const auto& options) {
  std::cout << "seeds from " << options.first << "\n";
  const auto result = run_batch(options);
  std::cout << table_of(result, options);
  EXPECT_GT(result.seeds, 0U);
  ASSERT_FALSE(result.failure) << "seed " << result.failure->seed
                               << " violates: " << result.failure->check << "\n  "
                               << result.failure->text
                               << "\nreplay: " << replay_command(result.failure->seed, options.run);
}

// ASPEN_SIM_FIRST, ASPEN_SIM_SEEDS and ASPEN_SIM_SECONDS (of real time, after which no seed is
// begun) make it a campaign.
void expect_clean_share(auto options, std::uint64_t seeds) {
  options.first = support::from_environment("ASPEN_SIM_FIRST", 1'000'000);
  options.seeds = support::from_environment("ASPEN_SIM_SEEDS", seeds);
  options.budget_s = static_cast<double>(support::from_environment("ASPEN_SIM_SECONDS", 0));
  expect_clean(options);
}

}  // namespace aspen::sim
