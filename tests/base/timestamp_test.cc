#include "node/base/timestamp.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

constexpr UnixSeconds half_past_twelve = 1'932'813'000;  // 2031-04-01T12:30:00Z

TEST(Timestamp, AcceptsEveryFormOfRfc3339) {
  for (const char* text : {"2031-04-01T12:30:00Z", "2031-04-01t12:30:00z", "2031-04-01 12:30:00Z",
                           "2031-04-01T12:30:00.9Z", "2031-04-01T12:30:00.999999999999Z",
                           "2031-04-01T12:30:00-00:00", "2031-04-01 14:30:00.123+02:00",
                           "2031-04-02T00:15:00+11:45", "2031-03-31T23:00:00-13:30"}) {
    EXPECT_EQ(parse_time(text), half_past_twelve) << text;
  }
}

// The examples of RFC 3339, section 5.8.
TEST(Timestamp, AcceptsTheExamplesOfTheRfc) {
  EXPECT_EQ(parse_time("1985-04-12T23:20:50.52Z"), 482'196'050);
  EXPECT_EQ(parse_time("1996-12-19T16:39:57-08:00"), 851'042'397);
  EXPECT_EQ(parse_time("1990-12-31T23:59:60Z"), 662'688'000);
  EXPECT_EQ(parse_time("1990-12-31T15:59:60-08:00"), 662'688'000);
  EXPECT_EQ(parse_time("1937-01-01T12:00:27.87+00:20"), -1'041'337'173);
}

TEST(Timestamp, AcceptsTheSpellingsOfIso8601) {
  for (const char* text :
       {"2031-04-01T12:30Z", "20310401T123000Z", "20310401T1430+02", "2031-04-01T14:30:00+0200",
        "2031-04-01 12:30Z", "2031-04-01 14:30:00 +0200", "2031-04-01T12:29:60Z"}) {
    EXPECT_EQ(parse_time(text), half_past_twelve) << text;
  }
}

TEST(Timestamp, RefusesAmbiguousAndImpossibleTimes) {
  for (const char* text : {"",
                           "tomorrow",
                           "infinite-future",
                           "12:30",
                           "2031-04-01",
                           "2031-04-01T12:30:00",
                           "31-04-01T12:30:00Z",
                           "-031-04-01T12:30:00Z",
                           "2031/04/01T12:30:00Z",
                           "2031-00-01T12:30:00Z",
                           "2031-13-01T12:30:00Z",
                           "2031-04-00T12:30:00Z",
                           "2031-02-29T12:30:00Z",
                           "2031-04-01T24:00:00Z",
                           "2031-04-01T12:60:00Z",
                           "2031-04-01T12:30:61Z",
                           "2031-04-01T12:30:-5Z",
                           "2031-04-01T12:30.5Z",
                           "2031-04-01T12:30:00.Z",
                           "2031-04-01T12:30:00Zx",
                           "2031-04-01T12:30:00+2",
                           "2031-04-01T12:30:00+02:",
                           "2031-04-01T12:30:00+24:00",
                           "2031-04-01T12:30:00+02:60",
                           "0000-01-01T00:00:00+00:01",
                           "9999-12-31T23:30:00-01:00"}) {
    EXPECT_EQ(parse_time(text), std::nullopt) << text;
  }
}

TEST(Timestamp, FormatsWhatItParses) {
  for (const char* text : {"0000-01-01T00:00:00Z", "0031-04-01T12:30:00Z", "1969-12-31T23:59:59Z",
                           "2000-02-29T00:00:00Z", "9999-12-31T23:59:59Z"}) {
    EXPECT_EQ(time_text(parse_time(text).value()), text);
  }
}

}  // namespace
}  // namespace aspen
