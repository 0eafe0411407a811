// Which actors of this node others know, and which actor of another node a ref means.
//
// Any thread; its lock is the last that is taken. Owner: the Switchboard. Bound: as many as there
// are actors here, limits::actors_max of others.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "node/actors/remote/speaker.h"
#include "node/actors/runtime/detail/endpoint.h"
#include "node/actors/runtime/detail/thread_lock.h"

namespace aspen::remote {

class AddressBook {
 public:
  explicit AddressBook(const PeerId& self) noexcept : self_(self) {}

  // As RefPort::address_of().
  [[nodiscard]] Result<ActorAddress> address_of(const actor::AnyRef& actor, const Speaker& speaks);
  void add_distant(const void* target, const ActorAddress& address);

  // One of this node.
  [[nodiscard]] KnownActor find(std::uint64_t id) const;
  // Those that became known since the last call: somebody has to learn when they end.
  struct New {
    std::uint64_t id = 0;
    actor::AnyRef actor;
  };
  [[nodiscard]] std::vector<New> take_new();
  // All are new again.
  void renew();
  void forget(std::uint64_t id);

 private:
  struct Slot {
    KnownActor known;
    std::uint32_t generation = 1;
  };

  const PeerId self_;
  mutable actor::ThreadLock lock_;
  std::deque<Slot> slots_;  // an id is a generation and a place in here
  std::vector<std::uint32_t> free_;
  std::map<actor::AnyRef, std::uint64_t> ids_;
  std::map<const void*, ActorAddress> distant_;
  std::vector<New> new_;
};

}  // namespace aspen::remote
