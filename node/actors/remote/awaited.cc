#include "node/actors/remote/awaited.h"

#include "node/base/assert.h"

namespace aspen::remote {

namespace {

constexpr std::size_t steps_max = 64;  // of a search for one that has waited too long

}  // namespace

bool OpenAsks::make_room(Instant now, Awaited& expired) noexcept {
  if (count_ < asks_max) return true;
  for (std::size_t i = 0; i < steps_max; ++i) {
    searched_ = (searched_ + 1) % slots_.size();
    Slot& slot = slots_[searched_];
    if (!slot.awaited || now - slot.since < patience_max) continue;
    expired = take(std::uint64_t{slot.generation} << 32U | searched_);
    return true;
  }
  return false;
}

std::uint64_t OpenAsks::add(Awaited&& awaited, Instant now) {
  ASPEN_ASSERT(count_ < asks_max);
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  free_.pop_back();
  Slot& slot = slots_[place];
  ASPEN_ASSERT(!slot.awaited);
  slot.awaited = std::move(awaited);
  slot.since = now;
  ++count_;
  return std::uint64_t{slot.generation} << 32U | place;
}

Awaited OpenAsks::take(std::uint64_t number) noexcept {
  const std::size_t place = number & UINT32_MAX;
  if (place >= slots_.size()) return {};
  Slot& slot = slots_[place];
  if (!slot.awaited || slot.generation != number >> 32U) return {};
  ++slot.generation;
  free_.push_back(static_cast<std::uint32_t>(place));
  --count_;
  return std::move(slot.awaited);
}

std::vector<OpenAsks::Numbered> OpenAsks::take_all() {
  std::vector<Numbered> all;
  for (std::size_t place = 0; place < slots_.size(); ++place) {
    const std::uint64_t number = std::uint64_t{slots_[place].generation} << 32U | place;
    if (slots_[place].awaited) all.push_back({number, take(number)});
  }
  ASPEN_ASSERT(count_ == 0);
  return all;
}

}  // namespace aspen::remote
