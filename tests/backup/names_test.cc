// File names sort by time or revision, say what the files hold, and match no foreign file.
#include "node/backup/names.h"

#include <gtest/gtest.h>

#include <limits>

namespace aspen::backup {
namespace {

constexpr UnixSeconds noon = 1'932'813'000;  // 2031-04-01T12:30:00Z

constexpr std::int64_t second = 1'000'000'000;

TEST(BackupName, IsItsTimeInUtc) {
  EXPECT_EQ(backup_name({0}), "aspen-19700101T000000Z.db");
  EXPECT_EQ(backup_name({1'932'778'800 * second}), "aspen-20310401T030000Z.db");
  EXPECT_TRUE(is_backup_name(backup_name({1'932'778'800 * second})));
}

TEST(BackupName, GrowsWithTime) {
  EXPECT_LT(backup_name({999'999'999 * second}), backup_name({1'000'000'000 * second}));
}

TEST(BackupName, RejectsOtherNames) {
  for (const char* const name :
       {"", "aspen-20310401T070000Z.db.part", "aspen-20310401T070000Z", "aspen-2031040XT070000Z.db",
        "shop-20310401T070000Z.db", "sub/aspen-20310401T070000Z.db"}) {
    EXPECT_FALSE(is_backup_name(name)) << name;
  }
}

TEST(ChangeLogName, RoundTrips) {
  const std::string name = change_log_name({"", 2000, 3000, noon});
  EXPECT_EQ(name, "aspen-0000000000000002000-0000000000000003000-20310401T123000Z.changes");
  const auto parsed = parse_change_log_name(name);
  ASSERT_TRUE(parsed.has_value());
  EXPECT_EQ(parsed->name, name);
  EXPECT_EQ(parsed->after, 2000);
  EXPECT_EQ(parsed->last, 3000);
  EXPECT_EQ(parsed->until, noon);
  constexpr std::int64_t max = std::numeric_limits<std::int64_t>::max();
  EXPECT_EQ(parse_change_log_name(change_log_name({"", 0, max, noon}))->last, max);
  EXPECT_LT(change_log_name({"", 999, 1000, noon}), change_log_name({"", 1000, 1000, 0}));
}

TEST(ChangeLogName, MayCarryTheCluster) {
  const std::string name = change_log_name({"", 2000, 3000, noon, ClusterId(0xab)});
  EXPECT_TRUE(name.ends_with("-20310401T123000Z-00000000000000ab.changes"));
  EXPECT_EQ(parse_change_log_name(name)->cluster, ClusterId(0xab));
  EXPECT_FALSE(parse_change_log_name(name.substr(0, 62) + "-copy.changes").has_value());
}

TEST(ChangeLogName, RejectsOtherNames) {
  for (const char* const name :
       {"", "aspen-20310401T070000Z.db",
        "aspen-0000000000000002000-0000000000000003000-20310401T123000Z.changes.1f.part",
        "aspen-0000000000000003000-0000000000000002000-20310401T123000Z.changes",
        "aspen-000000000000000200x-0000000000000003000-20310401T123000Z.changes",
        "aspen-00000000000000-2000-0000000000000003000-20310401T123000Z.changes",
        "aspen-0000000000000002000-0000000000000003000-20311301T123000Z.changes",
        "aspen-9999999999999999999-9999999999999999999-20310401T123000Z.changes"}) {
    EXPECT_FALSE(parse_change_log_name(name).has_value()) << name;
  }
}

TEST(WrittenTime, UsesTheBasicFormatInFileNames) {
  EXPECT_EQ(time_in_name(noon), "20310401T123000Z");
  EXPECT_EQ(parse_time(time_in_name(noon)), noon);
}

}  // namespace
}  // namespace aspen::backup
