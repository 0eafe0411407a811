#include "node/replica/log/log_lag.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace aspen::replica {
namespace {

TEST(LogLag, ALogThatIsAlwaysAFewChecksBehindDoesNotLag) {
  LogLag lag(10);
  for (std::uint64_t stored = 1; stored < 100; ++stored) {
    lag.check(Index(stored + 10), Index(stored));
    EXPECT_FALSE(lag.exceeded(Index(stored))) << stored;
  }
}

TEST(LogLag, ItLastsFromTheLimitUntilTheMissingEntryIsStored) {
  LogLag lag(10);
  for (std::uint64_t check = 0; check < 20; ++check) {
    lag.check(Index(100 + check), Index(check));
    EXPECT_EQ(lag.exceeded(Index(check)), check >= 10) << check;
  }
  EXPECT_FALSE(lag.exceeded(Index(100))) << "without waiting for the next check";
  lag.check(Index(120), Index(100));
  EXPECT_FALSE(lag.exceeded(Index(100)));
}

TEST(LogLag, AnEntryThatTheClusterHasLostIsNotMissing) {
  LogLag lag(1);
  lag.check(Index(9), Index(5));
  lag.check(Index(9), Index(5));
  ASSERT_TRUE(lag.exceeded(Index(5)));
  lag.check(Index(5), Index(5));
  EXPECT_FALSE(lag.exceeded(Index(5)));
}

}  // namespace
}  // namespace aspen::replica
