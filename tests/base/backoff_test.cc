#include "node/base/backoff.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, TheCeilingDoublesUpToTheBound) {
  constexpr BackoffOptions options{1s, 10s};
  EXPECT_EQ(options.ceiling(0), 1s);
  EXPECT_EQ(options.ceiling(3), 8s);
  EXPECT_EQ(options.ceiling(4), 10s);
  EXPECT_EQ(options.ceiling(UINT64_MAX), 10s);
}

// Recorded seeds of the simulators depend on the exact draws.
TEST(Backoff, EachDelayIsOneDrawFromTheDoublingRange) {
  Backoff equal({800ms, 30s});
  Backoff full({800ms, 30s});
  Prng prng(3);
  Prng expected(3);
  std::uint64_t ceiling_ns = 800'000'000;
  for (int i = 0; i < 200; ++i) {
    EXPECT_EQ(equal.next(prng), Duration(expected.between(ceiling_ns / 2, ceiling_ns)));
    EXPECT_EQ(full.next_full_jitter(prng), Duration(expected.below(ceiling_ns)));
    ceiling_ns = std::min<std::uint64_t>(ceiling_ns * 2, 30'000'000'000);
  }
  equal.reset();
  EXPECT_EQ(equal.failures(), 0U);
  EXPECT_LE(equal.next(prng), 800ms);
}

TEST(Backoff, JitterStaysWithinItsPercent) {
  Prng prng(4);
  for (int i = 0; i < 1000; ++i) {
    const Duration wait = jittered(10s, 10, prng);
    EXPECT_GE(wait, 9s);
    EXPECT_LE(wait, 11s);
  }
  EXPECT_EQ(jittered(Duration{0}, 10, prng), Duration{0});
}

}  // namespace
}  // namespace aspen
