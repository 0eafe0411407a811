#include "node/server/disk_gauge.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

constexpr std::int64_t second = 1'000'000'000;

TEST(DiskGauge, KeepsTheFullestMomentForOneToTwoMinutes) {
  DiskGauge gauge("/");
  EXPECT_EQ(gauge.note(100, 80, {100 * second}).free_least_bytes, 80U);
  EXPECT_EQ(gauge.note(100, 10, {110 * second}).free_least_bytes, 10U);
  EXPECT_EQ(gauge.note(100, 70, {165 * second}).free_least_bytes, 10U);
  EXPECT_EQ(gauge.note(100, 70, {165 * second}).free_bytes, 70U);
  EXPECT_EQ(gauge.note(100, 70, {235 * second}).free_least_bytes, 70U);
}

TEST(DiskGauge, ForgetsWhatIsLongAgoThoughNobodyLooked) {
  DiskGauge gauge("/");
  EXPECT_EQ(gauge.note(100, 10, {100 * second}).free_least_bytes, 10U);
  EXPECT_EQ(gauge.note(100, 70, {300 * second}).free_least_bytes, 70U);
}

TEST(DiskGauge, KnowsThatALargerDiskHasRoom) {
  DiskGauge gauge("/");
  EXPECT_EQ(gauge.note(100, 10, {100 * second}).free_least_bytes, 10U);
  EXPECT_EQ(gauge.note(200, 140, {101 * second}).free_least_bytes, 110U);
}

TEST(DiskGauge, SaysNothingOfADirectoryThatIsNotThere) {
  EXPECT_EQ(DiskGauge("/nowhere/at/all").measure({second}).size_bytes, 0U);
}

}  // namespace
}  // namespace aspen
