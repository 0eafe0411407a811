#include "node/auth/key_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/base/assert.h"

namespace aspen::auth {

KeySet::KeySet(std::span<const Permission> permissions, Mode mode) {
  ASPEN_ASSERT(mode != Mode::read_write);
  std::vector<Interval> all;
  for (const Permission& each : permissions) {
    if (each.mode != mode && each.mode != Mode::read_write) continue;
    Interval interval{each.key, each.range_end.empty() ? each.key + '\0' : each.range_end};
    if (each.range_end == std::string_view("\0", 1)) interval.end.clear();
    // Older versions of etcd stored empty ranges.
    if (interval.end.empty() || interval.begin < interval.end) all.push_back(std::move(interval));
  }
  std::ranges::sort(all, {}, &Interval::begin);
  for (Interval& next : all) {
    if (!intervals_.empty() && intervals_.back().end.empty()) break;
    if (intervals_.empty() || intervals_.back().end < next.begin) {
      intervals_.push_back(std::move(next));
    } else if (next.end.empty() || intervals_.back().end < next.end) {
      intervals_.back().end = std::move(next.end);
    }
  }
  ASPEN_ASSERT(intervals_.size() <= permissions.size());
}

std::optional<std::string_view> KeySet::end_after(std::string_view key) const {
  const auto after = std::ranges::partition_point(
      intervals_, [key](const Interval& each) { return each.begin <= key; });
  if (after == intervals_.begin()) return std::nullopt;
  const Interval& last = *std::prev(after);
  ASPEN_ASSERT(last.begin <= key);
  if (!last.end.empty() && last.end <= key) return std::nullopt;
  return last.end;
}

}  // namespace aspen::auth
