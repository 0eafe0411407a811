#include "node/history/ancestry.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "node/base/assert.h"

namespace aspen::history {

Position position_of(const Timelines& timelines, ClusterId writer, std::int64_t revision) {
  ASPEN_ASSERT(revision >= 0);
  for (std::size_t timeline = timelines.size(); timeline > 0; --timeline) {
    const Timeline& each = timelines[timeline - 1];
    const bool bumped = timeline > 1 && each.nonce == 0;
    if (each.cluster == writer && revision >= each.after + (bumped ? 1 : 0))
      return {timeline, revision};
  }
  return {0, revision};
}

std::int64_t last_revision(const Timelines& timelines, std::size_t timeline) {
  ASPEN_ASSERT(timeline > 0 && timeline <= timelines.size());
  return timeline == timelines.size() ? open_end : timelines[timeline].after;
}

Span span_of(const Timelines& timelines, std::size_t timeline) {
  ASPEN_ASSERT(timeline > 0 && timeline <= timelines.size());
  Span span{timeline, timeline};
  while (span.first > 1 && timelines[span.first - 1].nonce != 0) --span.first;
  while (span.last < timelines.size() && timelines[span.last].nonce != 0) ++span.last;
  return span;
}

std::int64_t next_failover(const Timelines& timelines, std::int64_t revision) {
  for (std::size_t i = 1; i < timelines.size(); ++i) {
    if (timelines[i].nonce == 0 && timelines[i].after >= revision) return timelines[i].after;
  }
  return open_end;
}

bool is_lost(const Timelines& timelines, Position position) {
  return position.revision > last_revision(timelines, span_of(timelines, position.timeline).last);
}

bool continues(const Timelines& theirs, const Timelines& own, std::int64_t revision) {
  if (!starts_with(theirs, own)) return false;
  return std::ranges::all_of(
      std::span(theirs).subspan(own.size()),
      [revision](const Timeline& each) { return each.nonce != 0 && each.after >= revision; });
}

std::int64_t fork_revision(const Timelines& one, const Timelines& other) {
  const auto [a, b] = std::ranges::mismatch(one, other);
  return std::min(a == one.end() ? open_end : a->after, b == other.end() ? open_end : b->after);
}

}  // namespace aspen::history
