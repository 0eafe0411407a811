#include "node/actors/remote/address_book.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::remote {

using actor::ThreadLockGuard;

Result<ActorAddress> AddressBook::address_of(const actor::AnyRef& actor, const Speaker& speaks) {
  const ThreadLockGuard guard(lock_);
  if (actor.remote()) {
    const auto found = distant_.find(actor.target);
    if (found != distant_.end()) return found->second;
    return fail(Code::unsupported,
                "cannot serialize a ref to an actor reached through another transport");
  }
  const auto [known, made] = ids_.try_emplace(actor, 0);
  if (!made) return ActorAddress{self_, known->second};
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t place = free_.back();
  free_.pop_back();
  Slot& slot = slots_[place];
  ASPEN_ASSERT(slot.known.speaks == nullptr);
  slot.known = {actor, &speaks};
  known->second = std::uint64_t{slot.generation} << 32U | place;
  new_.push_back({known->second, actor});
  return ActorAddress{self_, known->second};
}

void AddressBook::add_distant(const void* target, const ActorAddress& address) {
  const ThreadLockGuard guard(lock_);
  ASPEN_ASSERT(target != nullptr);
  distant_.emplace(target, address);
}

KnownActor AddressBook::find(std::uint64_t id) const {
  const ThreadLockGuard guard(lock_);
  const std::size_t place = id & UINT32_MAX;
  if (place >= slots_.size() || slots_[place].generation != id >> 32U) return {};
  return slots_[place].known;
}

std::vector<AddressBook::New> AddressBook::take_new() {
  const ThreadLockGuard guard(lock_);
  return std::exchange(new_, {});
}

void AddressBook::renew() {
  const ThreadLockGuard guard(lock_);
  new_.clear();
  for (const auto& [actor, id] : ids_) new_.push_back({id, actor});
  std::ranges::sort(new_, {}, &New::id);
}

void AddressBook::forget(std::uint64_t id) {
  const ThreadLockGuard guard(lock_);
  const std::size_t place = id & UINT32_MAX;
  if (place >= slots_.size() || slots_[place].generation != id >> 32U) return;
  Slot& slot = slots_[place];
  ids_.erase(slot.known.actor);
  slot.known = {};
  ++slot.generation;
  free_.push_back(static_cast<std::uint32_t>(place));
}

}  // namespace aspen::remote
