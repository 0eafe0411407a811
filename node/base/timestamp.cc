#include "node/base/timestamp.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>

#include "node/base/assert.h"

namespace aspen {

namespace {

constexpr UnixSeconds timestamp_min = -62'167'219'200;  // 0000-01-01T00:00:00Z
constexpr UnixSeconds timestamp_max = 253'402'300'799;  // 9999-12-31T23:59:59Z
constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::string_view decimal_digits = "0123456789";

// Consumes a timestamp from left to right. The caller checks ok() once, after the last field.
class TimestampScanner {
 public:
  explicit TimestampScanner(std::string_view text) : rest_(text) {}

  [[nodiscard]] bool ok() const { return ok_ && rest_.empty(); }
  [[nodiscard]] bool at(std::string_view any) const { return rest_.find_first_of(any) == 0; }

  bool take(std::string_view any) {
    if (!at(any)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(std::string_view any) { ok_ = take(any) && ok_; }
  void skip(std::string_view any) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(any), rest_.size()));
  }

  // Reads `width_min` to `width_max` digits.
  int number(int width_min, int width_max, int max) {
    int value = 0;
    int width = 0;
    for (; width < width_max && at(decimal_digits) && value * 10 <= max; ++width) {
      value = value * 10 + (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    ok_ = ok_ && width >= width_min && value <= max;
    ASPEN_ASSERT(value >= 0);
    return value;
  }
  // A two-digit field may be padded with a zero, with a space, or not at all.
  int field(int max) {
    skip(" ");
    return number(1, 2, max);
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

// Returns the offset from UTC in seconds.
int read_utc_offset(TimestampScanner& in) {
  in.skip(" \t");
  if (in.take("Zz")) return 0;
  const int sign = in.at("-") ? -1 : 1;
  in.expect("+-");
  const int hours = in.number(2, 2, 23);
  const int minutes = in.take(":") || in.at(decimal_digits) ? in.number(2, 2, 59) : 0;
  return sign * (hours * 3600 + minutes * 60);
}

}  // namespace

std::optional<UnixSeconds> parse_time(std::string_view text) {
  TimestampScanner in(text);
  in.skip(" \t");
  const std::chrono::year year(in.number(4, 4, 9999));
  const bool extended = in.take("-");
  const std::chrono::month month(static_cast<unsigned>(in.field(12)));
  if (extended) in.expect("-");
  const std::chrono::year_month_day date = year / month / in.field(31);
  in.expect("Tt ");
  const int hour = in.field(23);
  if (extended) in.expect(":");
  const int minute = in.field(59);
  const bool has_seconds = extended ? in.take(":") : in.at(decimal_digits);
  const int second = has_seconds ? in.field(60) : 0;
  if (has_seconds && in.take(".,")) {
    in.expect(decimal_digits);
    in.skip(decimal_digits);
  }
  const int since_midnight = hour * 3600 + minute * 60 + second - read_utc_offset(in);
  if (!in.ok() || !date.ok()) return std::nullopt;
  UnixSeconds time =
      std::chrono::sys_days(date).time_since_epoch().count() * seconds_per_day + since_midnight;
  // Unix time has no leap second. 23:59:60 UTC becomes 23:59:59, so it stays in its day.
  if (second == 60 && time % seconds_per_day == 0) --time;
  if (time < timestamp_min || time > timestamp_max) return std::nullopt;
  return time;
}

std::string time_text(UnixSeconds time) {
  const std::chrono::sys_seconds point{std::chrono::seconds(time)};
  const auto midnight = std::chrono::floor<std::chrono::days>(point);
  const std::chrono::year_month_day date(midnight);
  const auto seconds = static_cast<int>((point - midnight).count());
  ASPEN_ASSERT(seconds >= 0 && seconds < seconds_per_day);
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02d:%02d:%02dZ",
                static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), seconds / 3600, seconds / 60 % 60, seconds % 60);
  return text.data();
}

}  // namespace aspen
