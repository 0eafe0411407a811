#include "node/actors/runtime/detail/asks.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::actor {

AskTable::Key AskTable::put(Letter& continuation, Instant deadline, const Address& asked) {
  ASPEN_ASSERT(!full());
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t number = free_.back();
  free_.pop_back();
  Slot& slot = slots_[number];
  ASPEN_ASSERT(slot.continuation == nullptr);
  slot.continuation = &continuation;
  slot.deadline = deadline;
  slot.asked = asked;
  ++pending_;
  if (deadline == Instant::never()) ++events_;
  return {number, slot.generation};
}

Letter* AskTable::release(std::size_t number) noexcept {
  Slot& slot = slots_[number];
  ASPEN_ASSERT(slot.continuation != nullptr);
  ASPEN_ASSERT(pending_ > 0);
  Letter* const continuation = slot.continuation;
  slot.continuation = nullptr;
  ++slot.generation;
  free_.push_back(static_cast<std::uint32_t>(number));
  --pending_;
  if (slot.deadline == Instant::never()) --events_;
  ASPEN_ASSERT(events_ <= pending_);
  return continuation;
}

Letter* AskTable::take(Key key) noexcept {
  if (key.slot >= slots_.size()) return nullptr;
  const Slot& slot = slots_[key.slot];
  if (slot.generation != key.generation || slot.continuation == nullptr) return nullptr;
  return release(key.slot);
}

Letter* AskTable::take_expired(Instant now, std::size_t& cursor) noexcept {
  for (; cursor < slots_.size(); ++cursor) {
    const Slot& slot = slots_[cursor];
    if (slot.continuation != nullptr && slot.deadline <= now) return release(cursor);
  }
  return nullptr;
}

Instant AskTable::next_deadline() const noexcept {
  Instant next = Instant::never();
  if (pending_ == 0) return next;
  for (const Slot& slot : slots_) {
    if (slot.continuation != nullptr) next = std::min(next, slot.deadline);
  }
  return next;
}

std::vector<Address> AskTable::asked() const {
  constexpr std::size_t shown_max = 100;  // each is compared with those before it
  std::vector<Address> all;
  for (const Slot& slot : slots_) {
    if (all.size() == shown_max) break;
    if (slot.continuation == nullptr || std::ranges::find(all, slot.asked) != all.end()) continue;
    all.push_back(slot.asked);
  }
  ASPEN_ASSERT(all.size() <= pending_);
  return all;
}

void AskTable::clear() noexcept {
  for (std::size_t number = 0; number < slots_.size(); ++number) {
    if (slots_[number].continuation != nullptr) drop_letter(*release(number), Code::cancelled);
  }
  ASPEN_ASSERT(pending_ == 0);
}

}  // namespace aspen::actor
