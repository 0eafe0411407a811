// When something is due, as cron says it.
#include "operator/plan/schedule.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/base/timestamp.h"
#include "operator/api/aspen_cluster.h"

namespace aspen::plan {
namespace {

std::int64_t at(const std::string& time) {
  return parse_time(time).value();
}

struct Case {
  const char* schedule;
  const char* from;
  std::vector<const char*> next;
};

TEST(Schedule, FindsTheNextTimes) {
  const std::vector<Case> cases{
      {"0 3 * * *", "2031-04-01T02:59:59Z", {"2031-04-01T03:00:00Z", "2031-04-02T03:00:00Z"}},
      {"0 3 * * *", "2031-04-01T03:00:00Z", {"2031-04-02T03:00:00Z"}},
      {"*/20 22-23 * * *",
       "2031-12-31T23:30:00Z",
       {"2031-12-31T23:40:00Z", "2032-01-01T22:00:00Z", "2032-01-01T22:20:00Z"}},
      {"@hourly", "2031-04-01T03:00:01Z", {"2031-04-01T04:00:00Z"}},
      // The 1st of April 2031 is a Tuesday.
      {"30 12 * * sun", "2031-04-01T00:00:00Z", {"2031-04-06T12:30:00Z", "2031-04-13T12:30:00Z"}},
      {"30 12 * * 7", "2031-04-01T00:00:00Z", {"2031-04-06T12:30:00Z"}},
      // With both days restricted either is enough.
      {"0 0 15 * MON", "2031-04-12T00:00:00Z", {"2031-04-14T00:00:00Z", "2031-04-15T00:00:00Z"}},
      {"5 4 29 2 *", "2031-04-01T00:00:00Z", {"2032-02-29T04:05:00Z", "2036-02-29T04:05:00Z"}},
      // With a star in one of them both must fit, which can take forty years.
      {"0 0 29 2 */7", "2061-01-01T00:00:00Z", {"2088-02-29T00:00:00Z", "2128-02-29T00:00:00Z"}},
      {"0 0 */31 2 MON", "2028-01-01T00:00:00Z", {"2038-02-01T00:00:00Z"}},
      // Ranges wrap around.
      {"0 3 * * MON-SUN", "2031-04-05T04:00:00Z", {"2031-04-06T03:00:00Z", "2031-04-07T03:00:00Z"}},
      {"0 3 * * SAT-SUN", "2031-04-05T04:00:00Z", {"2031-04-06T03:00:00Z", "2031-04-12T03:00:00Z"}},
      {"0 22-2/2 * * *",
       "2031-04-01T22:00:00Z",
       {"2031-04-02T00:00:00Z", "2031-04-02T02:00:00Z", "2031-04-02T22:00:00Z"}},
      {"0 0 1 DEC-FEB *",
       "2031-04-01T00:00:00Z",
       {"2031-12-01T00:00:00Z", "2032-01-01T00:00:00Z", "2032-02-01T00:00:00Z",
        "2032-12-01T00:00:00Z"}},
      {"10/25 1 1 JAN,jul *",
       "2031-04-01T00:00:00Z",
       {"2031-07-01T01:10:00Z", "2031-07-01T01:35:00Z"}},
  };
  for (const Case& each : cases) {
    const auto schedule = Schedule::parse(each.schedule);
    ASSERT_TRUE(schedule) << schedule.error();
    std::int64_t time = at(each.from);
    for (const char* const next : each.next) {
      time = schedule->after(time);
      EXPECT_EQ(time_text(time), next) << each.schedule;
      EXPECT_EQ(schedule->until(time), time) << each.schedule;
      EXPECT_EQ(schedule->until(time + 59), time) << each.schedule;
      EXPECT_LT(schedule->until(time - 1), time) << each.schedule;
    }
  }
}

TEST(Schedule, FollowsDaylightSavingTime) {
  const UtcOffset berlin = [](std::int64_t time) {
    return time >= at("2031-03-30T01:00:00Z") && time < at("2031-10-26T01:00:00Z") ? 7200 : 3600;
  };
  const std::vector<Case> cases{
      // There is no 02:30 on 30 March, and there are two on 26 October.
      {"30 2 * * *",
       "2031-03-29T00:00:00Z",
       {"2031-03-29T01:30:00Z", "2031-03-30T01:30:00Z", "2031-03-31T00:30:00Z"}},
      {"30 2 * * *", "2031-10-25T12:00:00Z", {"2031-10-26T00:30:00Z", "2031-10-27T01:30:00Z"}},
      {"@hourly",
       "2031-10-25T23:30:00Z",
       {"2031-10-26T00:00:00Z", "2031-10-26T01:00:00Z", "2031-10-26T02:00:00Z"}},
      {"@hourly",
       "2031-03-29T23:30:00Z",
       {"2031-03-30T00:00:00Z", "2031-03-30T01:00:00Z", "2031-03-30T02:00:00Z"}},
      // The weekday is the local one.
      {"0 0 * * MON", "2031-04-01T00:00:00Z", {"2031-04-06T22:00:00Z"}},
  };
  for (const Case& each : cases) {
    const Schedule schedule = Schedule::parse(each.schedule, berlin).value();
    std::int64_t time = at(each.from);
    for (const char* const next : each.next) {
      EXPECT_LE(schedule.until(at(next) - 1), time) << next;
      time = schedule.after(time);
      EXPECT_EQ(time_text(time), next) << each.schedule;
      EXPECT_EQ(schedule.until(time + 59), time) << next;
    }
  }
}

TEST(Schedule, SaysWhatIsAccepted) {
  for (const char* const text :
       {"", "0 3 * *", "0 3 * * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *",
        "* * * * 8", "*/0 * * * *", "a * * * *", "1,, * * * *", "@often"}) {
    const auto schedule = Schedule::parse(text);
    ASSERT_FALSE(schedule) << text;
    EXPECT_NE(schedule.error().find("expected"), std::string::npos) << schedule.error();
  }
  EXPECT_NE(Schedule::parse("0 0 30 2 *").error().find("no such day"), std::string::npos);
}

}  // namespace
}  // namespace aspen::plan
