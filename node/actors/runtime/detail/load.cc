#include "node/actors/runtime/detail/load.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::actor {

namespace {

[[nodiscard]] std::uint64_t stamp(Instant at) noexcept {
  return static_cast<std::uint64_t>(at.ns) + 1;
}

// 0 for what did not begin in this observation.
[[nodiscard]] Duration since(const Tally& stamped, Instant now, Instant observed_since) noexcept {
  const std::uint64_t began = stamped.get();
  if (began < stamp(observed_since) || began > stamp(now)) return {};
  return Duration(static_cast<std::int64_t>(stamp(now) - began));
}

[[nodiscard]] std::uint64_t second_of(Instant at) noexcept {
  return static_cast<std::uint64_t>(at.ns / 1'000'000'000);
}

}  // namespace

void Load::begin_turn(Instant now, Instant observed_since) noexcept {
  if (busy_since_.get() < stamp(observed_since)) busy_since_.set(stamp(now));
  turn_since_.set(stamp(now));
}

void Load::end_turn(Instant now) noexcept {
  const std::uint64_t began = turn_since_.get();
  if (began == none) return;  // it was observed from the middle of its turn on
  ASPEN_ASSERT(began <= stamp(now));
  const std::uint64_t took = stamp(now) - began;
  turn_since_.set(none);
  busy_ns_.add(took);
  const std::uint64_t number = second_of(now);
  Second& second = seconds_[number % seconds_.size()];
  if (second.number.get() != number) {
    second.longest_ns.set(0);
    second.number.set(number);
  }
  second.longest_ns.set(std::max(second.longest_ns.get(), took));
}

Load::Figures Load::at(Instant now, Instant observed_since, Duration recent) const noexcept {
  Figures figures;
  figures.turn = since(turn_since_, now, observed_since);
  figures.behind = since(busy_since_, now, observed_since);
  figures.busy = Duration(static_cast<std::int64_t>(busy_ns_.get())) + figures.turn;
  figures.longest_turn = figures.turn;
  const std::uint64_t last = second_of(now);
  const std::uint64_t first = second_of(std::max(now - recent, Instant{}));
  for (const Second& second : seconds_) {
    if (second.number.get() < first || second.number.get() > last) continue;
    const Duration longest(static_cast<std::int64_t>(second.longest_ns.get()));
    figures.longest_turn = std::max(figures.longest_turn, longest);
  }
  return figures;
}

}  // namespace aspen::actor
