// Names of files of changes sort by revision and say what the files hold; times are read as people
// write them.
#include "node/cli/changes_name.h"

#include <gtest/gtest.h>

#include <limits>

namespace aspen::cli {
namespace {

constexpr UnixSeconds noon = 1'932'813'000;  // 2031-04-01T12:30:00Z

TEST(ChangesName, ComesBack) {
  const std::string name = changes_name({"", 2000, 3000, noon});
  EXPECT_EQ(name, "aspen-0000000000000002000-0000000000000003000-20310401T123000Z.changes");
  const auto parsed = parse_changes_name(name);
  ASSERT_TRUE(parsed.has_value());
  EXPECT_EQ(parsed->name, name);
  EXPECT_EQ(parsed->after, 2000);
  EXPECT_EQ(parsed->last, 3000);
  EXPECT_EQ(parsed->until, noon);
  constexpr std::int64_t max = std::numeric_limits<std::int64_t>::max();
  EXPECT_EQ(parse_changes_name(changes_name({"", 0, max, noon}))->last, max);
  EXPECT_LT(changes_name({"", 999, 1000, noon}), changes_name({"", 1000, 1000, 0}));
}

TEST(ChangesName, MayCarryTheCluster) {
  const std::string name = changes_name({"", 2000, 3000, noon, ClusterId(0xab)});
  EXPECT_TRUE(name.ends_with("-20310401T123000Z-00000000000000ab.changes"));
  EXPECT_EQ(parse_changes_name(name)->cluster, ClusterId(0xab));
  EXPECT_FALSE(parse_changes_name(name.substr(0, 62) + "-copy.changes").has_value());
}

TEST(ChangesName, IsNobodyElses) {
  for (const char* const name :
       {"", "aspen-20310401T070000Z.db",
        "aspen-0000000000000002000-0000000000000003000-20310401T123000Z.changes.1f.part",
        "aspen-0000000000000003000-0000000000000002000-20310401T123000Z.changes",
        "aspen-000000000000000200x-0000000000000003000-20310401T123000Z.changes",
        "aspen-00000000000000-2000-0000000000000003000-20310401T123000Z.changes",
        "aspen-0000000000000002000-0000000000000003000-20311301T123000Z.changes",
        "aspen-9999999999999999999-9999999999999999999-20310401T123000Z.changes"}) {
    EXPECT_FALSE(parse_changes_name(name).has_value()) << name;
  }
}

TEST(WrittenTime, UsesTheBasicFormatInFileNames) {
  EXPECT_EQ(time_in_name(noon), "20310401T123000Z");
  EXPECT_EQ(parse_time(time_in_name(noon)), noon);
}

}  // namespace
}  // namespace aspen::cli
