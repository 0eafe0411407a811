// Time zones come from the machine's tzdata, by their IANA names alone.
#include "operator/adapter/zoneinfo/zoneinfo.h"

#include <gtest/gtest.h>

namespace aspen::adapter::zoneinfo {
namespace {

TEST(Zoneinfo, KnowsDaylightSavingTime) {
  const auto berlin = system_time_zones()("Europe/Berlin");
  ASSERT_TRUE(berlin);
  constexpr std::int64_t change = 1'932'598'800;  // 2031-03-30T01:00:00Z
  EXPECT_EQ(berlin(change - 1), 3600);
  EXPECT_EQ(berlin(change), 7200);
  EXPECT_EQ(system_time_zones()("Asia/Kathmandu")(change), 5 * 3600 + 45 * 60);
  EXPECT_EQ(system_time_zones()("UTC")(change), 0);
}

TEST(Zoneinfo, RefusesOtherNames) {
  for (const char* const name : {"", "Mars/Olympus", "Europe", "localtime", "Etc/../UTC",
                                 "/usr/share/zoneinfo/UTC", "file:UTC"}) {
    EXPECT_FALSE(system_time_zones()(name)) << name;
  }
}

}  // namespace
}  // namespace aspen::adapter::zoneinfo
