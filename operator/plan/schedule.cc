#include "operator/plan/schedule.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::plan {

namespace {

constexpr std::int64_t day_seconds = 86'400;
// The rarest schedule asks for a 29 February that is a Sunday: the next may be forty years away.
constexpr std::int64_t search_days = 40 * 366 + 1;

constexpr std::array<std::pair<std::string_view, std::string_view>, 6> shorthands{{
    {"@hourly", "0 * * * *"},
    {"@daily", "0 0 * * *"},
    {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"},
    {"@yearly", "0 0 1 1 *"},
}};

struct CronField {
  std::string_view name;
  unsigned first;
  unsigned last;
  std::string_view names;  // of three letters each, from `first` on
};

constexpr std::array<CronField, 5> fields{{
    {"minute", 0, 59, ""},
    {"hour", 0, 23, ""},
    {"day", 1, 31, ""},
    {"month", 1, 12, "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC"},
    {"weekday", 0, 7, "SUNMONTUEWEDTHUFRISAT"},  // 7 is Sunday, too
}};

std::optional<unsigned> read_value(const CronField& field, std::string_view text) {
  if (const auto value = parse_number<unsigned>(text)) {
    return *value >= field.first && *value <= field.last ? value : std::nullopt;
  }
  if (text.size() != 3) return std::nullopt;
  const std::size_t at = field.names.find(upper_case(text));
  if (at == std::string_view::npos || at % 3 != 0) return std::nullopt;
  return field.first + static_cast<unsigned>(at / 3);
}

// "*", "5", "1-5", each also as "…/2".
std::optional<std::vector<unsigned>> read_range(const CronField& field, std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string_view range = text.substr(0, slash);
  const std::size_t dash = range.find('-');
  std::optional<unsigned> first = field.first;
  std::optional<unsigned> last = field.last;
  if (range != "*") {
    first = read_value(field, range.substr(0, dash));
    const bool open = dash == std::string_view::npos && slash != std::string_view::npos;
    if (!open)
      last = dash == std::string_view::npos ? first : read_value(field, range.substr(dash + 1));
  }
  const unsigned step = slash == std::string_view::npos
                            ? 1
                            : parse_number<unsigned>(text.substr(slash + 1)).value_or(0);
  if (!first || !last || step == 0) return std::nullopt;
  ASPEN_ASSERT(step > 0);
  ASPEN_ASSERT(*last <= field.last);
  std::vector<unsigned> values;
  const unsigned cycle = field.last == 7 ? 7 : field.last - field.first + 1;
  const unsigned end = *first <= *last ? *last : *last + cycle;
  for (unsigned value = *first; value <= end; value += std::min(step, 60U)) {
    values.push_back(field.first + (value - field.first) % cycle);
  }
  return values;
}

template <std::size_t Size>
bool read_field(const CronField& field, std::string_view text, std::bitset<Size>& out) {
  for (const std::string_view part : split_at(text, ",")) {
    const auto values = read_range(field, part);
    if (!values) return false;
    for (const unsigned value : *values) out.set(value);
  }
  return true;
}

std::int64_t day_of(std::int64_t time) {
  return time >= 0 ? time / day_seconds : (time + 1) / day_seconds - 1;
}

}  // namespace

tl::expected<Schedule, std::string> Schedule::parse(std::string_view text, UtcOffset zone) {
  const std::string wrong = "'" + std::string(text) + "': ";
  const auto shorthand = std::ranges::find(shorthands, text, [](const auto& e) { return e.first; });
  if (shorthand != shorthands.end()) text = shorthand->second;
  std::vector<std::string_view> words = split_at(text, " ");
  std::erase(words, std::string_view());
  if (words.size() != fields.size()) {
    return tl::unexpected(wrong +
                          "expected minute, hour, day, month and weekday, such as '0 3 * * *'");
  }
  Schedule out;
  out.zone_ = zone ? std::move(zone) : UtcOffset([](std::int64_t) { return std::int64_t{0}; });
  const std::array<bool, 5> good{
      read_field(fields[0], words[0], out.minutes_), read_field(fields[1], words[1], out.hours_),
      read_field(fields[2], words[2], out.days_), read_field(fields[3], words[3], out.months_),
      read_field(fields[4], words[4], out.weekdays_)};
  for (std::size_t i = 0; i < good.size(); ++i) {
    if (good[i]) continue;
    return tl::unexpected(wrong + std::string(words[i]) + " is not a valid " +
                          std::string(fields[i].name) + ": expected " +
                          std::to_string(fields[i].first) + " to " +
                          std::to_string(fields[i].last) + ", such as 1,5-10 or */2");
  }
  ASPEN_ASSERT(out.minutes_.any() && out.hours_.any());
  ASPEN_ASSERT(out.months_.any());
  out.any_day_ = words[2].starts_with('*');
  out.any_weekday_ = words[4].starts_with('*');
  for (std::int64_t day = 0; day < search_days; ++day) {
    if (out.due_on(day)) return out;
  }
  return tl::unexpected(wrong + "there is no such day in any year");
}

bool Schedule::due_on(std::int64_t day) const {
  const std::chrono::sys_days date{std::chrono::days(day)};
  const std::chrono::year_month_day civil(date);
  ASPEN_ASSERT(civil.ok());
  if (!months_[static_cast<unsigned>(civil.month())]) return false;
  const bool by_day = days_[static_cast<unsigned>(civil.day())];
  const bool by_weekday = weekdays_[std::chrono::weekday(date).c_encoding()];
  return any_day_ || any_weekday_ ? by_day && by_weekday : by_day || by_weekday;
}

std::vector<std::int64_t> Schedule::times_on(std::int64_t day) const {
  std::vector<std::int64_t> times;
  if (!due_on(day)) return times;
  const std::int64_t before = zone_((day - 1) * day_seconds);
  const std::int64_t later = zone_((day + 2) * day_seconds);
  ASPEN_ASSERT(before > -day_seconds && before < day_seconds);
  ASPEN_ASSERT(later > -day_seconds && later < day_seconds);
  for (std::size_t minute = 0; minute < day_seconds / 60; ++minute) {
    if (!hours_[minute / 60] || !minutes_[minute % 60]) continue;
    const std::int64_t local = day * day_seconds + static_cast<std::int64_t>(minute) * 60;
    // On a day when the offset changes, a local time exists under one offset, both, or neither.
    const bool under_old = before == later || zone_(local - before) == before;
    const bool under_new = before != later && zone_(local - later) == later;
    if (under_old || !under_new) times.push_back(local - before);
    if (under_new && (!under_old || hours_.all())) times.push_back(local - later);
  }
  return times;
}

// The times of a local day lie within a day of that UTC day, so neighbouring days are searched too.
std::int64_t Schedule::after(std::int64_t time) const {
  std::optional<std::int64_t> next;
  for (std::int64_t day = day_of(time) - 1; !next || day <= day_of(*next) + 1; ++day) {
    ASPEN_ASSERT(day <= day_of(time) + search_days + 2);
    for (const std::int64_t at : times_on(day)) {
      if (at > time) next = std::min(at, next.value_or(at));
    }
  }
  return *next;
}

std::int64_t Schedule::until(std::int64_t time) const {
  std::optional<std::int64_t> last;
  for (std::int64_t day = day_of(time) + 1; !last || day >= day_of(*last) - 1; --day) {
    ASPEN_ASSERT(day >= day_of(time) - search_days - 2);
    for (const std::int64_t at : times_on(day)) {
      if (at <= time) last = std::max(at, last.value_or(at));
    }
  }
  return *last;
}

}  // namespace aspen::plan
