// When something is due again, in cron's words: "MINUTE HOUR DAY MONTH WEEKDAY", each a
// list of numbers, ranges and steps, months and weekdays also as JAN and MON, or @hourly, @daily,
// @weekly, @monthly, @yearly. Where both days are restricted either is enough, as in cron. A range
// may wrap around: 22-2, MON-SUN, NOV-FEB.
//
// A local time that daylight saving skips is due that much later (02:30 becomes 03:30). A local
// time that occurs twice is due the first time only, unless the schedule names every hour.
//
// A value; times are Unix seconds.
#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::plan {

// A time zone: the seconds by which local time is ahead of UTC at a time, less than a day.
using UtcOffset = std::function<std::int64_t(std::int64_t)>;

class Schedule {
 public:
  // Fails with a text for people, also if no day is ever due. Without `zone` it is in UTC.
  [[nodiscard]] static tl::expected<Schedule, std::string> parse(std::string_view text,
                                                                 UtcOffset zone = {});

  // The first time after `time`.
  [[nodiscard]] std::int64_t after(std::int64_t time) const;
  // The last one up to `time`.
  [[nodiscard]] std::int64_t until(std::int64_t time) const;

 private:
  Schedule() = default;
  [[nodiscard]] bool due_on(std::int64_t day) const;  // since 1970-01-01
  // The due times of a local day, in no order.
  [[nodiscard]] std::vector<std::int64_t> times_on(std::int64_t day) const;

  UtcOffset zone_;
  std::bitset<60> minutes_;
  std::bitset<24> hours_;
  std::bitset<32> days_;  // of the month, from 1
  std::bitset<13> months_;
  std::bitset<7> weekdays_;  // from Sunday
  bool any_day_ = false;     // of the month
  bool any_weekday_ = false;
};

}  // namespace aspen::plan
