#include "node/observability/heavy_hitters.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen::observability {
namespace {

TEST(HeavyHitters, FindsALateHotKeyAmongManyAndNeverCountsTooMuch) {
  HeavyHitters names(64);
  for (int i = 0; i < 200'000; ++i) {
    names.add("key" + std::to_string(i), "many", {1, 10});
    if (i >= 100'000 && i % 10 == 0) names.add("hot", i % 50 == 0 ? "other" : "main", {1, 10});
    ASSERT_LE(names.entries().size(), 64U);
  }
  names.keep_top(1);
  const HeavyHitters::Entry& top = names.entries().at(0);
  EXPECT_EQ(top.name, "hot");
  EXPECT_EQ(top.client, "main");
  EXPECT_LE(top.count, 10'000U);
  EXPECT_GT(top.count, 9'900U);
}

TEST(HeavyHitters, FewLargeRequestsOutrankManySmallOnes) {
  HeavyHitters first;
  HeavyHitters second;
  first.add("small", "a", {100, 1000});
  first.add("large", "b", {1, 300'000});
  second.add("large", "b", {1, 300'000});
  first.merge(second);
  first.keep_top(2);
  EXPECT_EQ(first.entries().at(0).name, "large");
  EXPECT_EQ(first.entries().at(0).bytes, 600'000U);
  first.add("small", "a", {1, 0});
  EXPECT_EQ(first.entries().at(1).count, 101U);
}

}  // namespace
}  // namespace aspen::observability
