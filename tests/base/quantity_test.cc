#include "node/base/quantity.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "node/base/flag_words.h"

namespace aspen {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

TEST(Quantity, DurationsAreTakenInTheUnitsThatPeopleWrite) {
  const std::pair<const char*, Duration> taken[] = {
      {"500ms", milliseconds(500)},
      {"1.5s", milliseconds(1500)},
      {"2m", minutes(2)},
      {"1 sec", seconds(1)},
      {"10 minutes", minutes(10)},
      {"1h30m", minutes(90)},
      {"1h 30m", minutes(90)},
      {"24hours", hours(24)},
      {"7d", hours(168)},
      {"250\u00b5s", std::chrono::microseconds(250)},
      {"1H", hours(1)},
      {"5M", minutes(5)},
      {".5s", milliseconds(500)},
      {"1e3ms", seconds(1)},
      {" +2 S ", seconds(2)},
      {"4.35s", milliseconds(4350)},
  };
  for (const auto& [text, duration] : taken) {
    const auto parsed = parse_duration(text);
    ASSERT_TRUE(parsed) << text << ": " << parsed.error().what;
    EXPECT_EQ(*parsed, duration) << text;
  }
}

TEST(Quantity, DurationsWithSeveralMeaningsAreRefused) {
  for (const char* text : {"", "10", "ms", "-1s", "1s-", "1 fortnight", "1,5s", "nan", "infs",
                           "+-1s", "1h30", "400000d", "inf"}) {
    EXPECT_FALSE(parse_duration(text)) << text;
  }
  EXPECT_NE(std::string(parse_duration("1000").error().what).find("no unit"), std::string::npos);
}

TEST(Quantity, ABareNumberCountsTheUnitOfItsOption) {
  const std::pair<const char*, const char*> converted[] = {
      {"90", "90"},         {"0.25", "0.25"}, {"1e3", "1000"},         {"0x10", "16"},
      {"1h30m", "5400"},    {"h", "3600"},    {"1234567s", "1234567"}, {"1ms", "0.001"},
      {"9e9", "9000000000"}};
  for (const auto& [text, number] : converted) {
    std::string value = text;
    EXPECT_EQ(convert_to_seconds(value), "") << text;
    EXPECT_EQ(value, number) << text;
  }
  for (std::string value : {"", "-1", "nan", "1h30", "1 2", "1e10"}) {
    EXPECT_NE(convert_to_seconds(value), "") << value;
  }
  std::string value = "2s";
  EXPECT_EQ(convert_to_milliseconds(value), "");
  EXPECT_EQ(value, "2000");
  value = "2KiB";
  EXPECT_EQ(convert_to_bytes(value), "");
  EXPECT_EQ(value, "2048");
}

TEST(Quantity, SizesAreTakenInPowersOf1024) {
  constexpr std::uint64_t mib = 1024 * 1024;
  const std::pair<const char*, std::uint64_t> taken[] = {
      {"65536", 65'536},           {"64MiB", 64 * mib},    {"64M", 64 * mib},
      {"64Mi", 64 * mib},          {"64m", 64 * mib},      {"1 GiB", 1024 * mib},
      {"1.5GiB", 1536 * mib},      {"16 kib", 16 * 1024},  {"12B", 12},
      {"1TiB", 1024 * 1024 * mib}, {"2e9", 2'000'000'000}, {"0x40", 64},
      {"1Pi", 1024 * mib * mib},
  };
  for (const auto& [text, bytes] : taken) {
    const auto parsed = parse_size(text);
    ASSERT_TRUE(parsed) << text << ": " << parsed.error().what;
    EXPECT_EQ(*parsed, bytes) << text;
  }
}

TEST(Quantity, SizesWithSeveralMeaningsAreRefused) {
  for (const char* text : {"", "MiB", "-1", "64MB", "1gb", "1TB", "1 000 000", "1,5GiB", "nan",
                           "64MiB 1", "64Q", "10000000TiB", "1e30"}) {
    EXPECT_FALSE(parse_size(text)) << text;
  }
  EXPECT_NE(std::string(parse_size("64MB").error().what).find("such as 64MiB"), std::string::npos);
}

}  // namespace
}  // namespace aspen
