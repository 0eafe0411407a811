#include "node/base/time.h"

#include <gtest/gtest.h>

#include <chrono>

namespace aspen {
namespace {

TEST(Time, ADurationOfAnyUnitSaturates) {
  EXPECT_EQ(SaturatedDuration(std::chrono::seconds::max()), SaturatedDuration::limit);
  EXPECT_EQ(SaturatedDuration(std::chrono::years(300)), SaturatedDuration::limit);
  EXPECT_EQ(SaturatedDuration(Duration::max()), SaturatedDuration::limit);
  EXPECT_EQ(SaturatedDuration(std::chrono::hours::min()).count(), 0);
  EXPECT_EQ(SaturatedDuration(std::chrono::duration<std::uint64_t>::max()),
            SaturatedDuration::limit);
  EXPECT_EQ(SaturatedDuration(std::chrono::duration<int, std::micro>(7)).count(), 7000);
}

TEST(Time, SumsSaturate) {
  EXPECT_EQ(Instant{5} + Duration::max(), Instant::never());
  EXPECT_EQ((WallTime{-5} + Duration::min()).ns, INT64_MIN);
}

}  // namespace
}  // namespace aspen
