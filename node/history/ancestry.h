// Which history a revision or a time belongs to. Timelines are numbered from 1. Pure.
//
//   timeline 1 ──────┬ (lost writes)
//          failover  └ timeline 2 ──────┐
//                           switchover  └ timeline 3 ──────
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

#include "node/base/replication.h"

namespace aspen::history {

inline constexpr std::int64_t open_end = std::numeric_limits<std::int64_t>::max();

struct Position {
  std::size_t timeline = 0;  // 0: it is not in this history
  std::int64_t revision = 0;
};
// Of a revision that `writer` has issued. It may be a lost write.
[[nodiscard]] Position position_of(const Timelines& timelines, ClusterId writer,
                                   std::int64_t revision);
// The last revision of a timeline that the history keeps; `open_end` for the newest.
[[nodiscard]] std::int64_t last_revision(const Timelines& timelines, std::size_t timeline);

// Timelines that switchovers join, without a loss or a revision bump.
struct Span {
  std::size_t first = 0;
  std::size_t last = 0;
};
[[nodiscard]] Span span_of(const Timelines& timelines, std::size_t timeline);
// The revision after which the next failover bumped; `open_end` if none followed `revision`.
[[nodiscard]] std::int64_t next_failover(const Timelines& timelines, std::int64_t revision);
// Whether a failover has discarded the position.
[[nodiscard]] bool is_lost(const Timelines& timelines, Position position);

// A demotion's nonce is its time. Its cluster vouches for no later one.
[[nodiscard]] constexpr std::uint64_t demotion_nonce(std::int64_t unix_ns) noexcept {
  return static_cast<std::uint64_t>(unix_ns) | 1U;
}
// `open_end` for the nonce 0.
[[nodiscard]] constexpr std::int64_t demotion_ms(std::uint64_t nonce) noexcept {
  return nonce == 0 ? open_end : static_cast<std::int64_t>(nonce / 1'000'000);
}

// Whether a cluster with `own` can replay a source with `theirs` from its revision on. It cannot
// across a failover, even from the same revision: it may have users that the failover has lost.
[[nodiscard]] bool continues(const Timelines& theirs, const Timelines& own, std::int64_t revision);

// The last revision that both histories share; `open_end` if they are equal.
[[nodiscard]] std::int64_t fork_revision(const Timelines& one, const Timelines& other);

}  // namespace aspen::history
