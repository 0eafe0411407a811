// Who wants to be told when an actor has ended for good, and with which message.
//
// Owner: the System, under its lock. Bound: monitors_per_actor_max for each that watches.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "node/actors/runtime/detail/endpoint.h"

namespace aspen::actor {

inline constexpr std::size_t monitors_per_actor_max = 4096;

// A message for an actor, ready to be pushed.
struct Notice {
  Address to;
  Letter* letter;
};

class Monitors {
 public:
  Monitors() = default;
  Monitors(const Monitors&) = delete;
  Monitors& operator=(const Monitors&) = delete;
  ~Monitors();

  // Takes the notice; false if its receiver watches too many already.
  [[nodiscard]] bool add(const Address& target, const Notice& notice);
  // The notices of those that watch it.
  [[nodiscard]] std::vector<Notice> ended(const Address& target);
  // This actor, or the instance that asked, wants to know nothing any more.
  void forget(const Address& watcher) noexcept;

 private:
  std::map<Address, std::vector<Notice>> notices_;  // by target
  std::map<Address, std::set<Address>> watched_;    // by watcher
};

}  // namespace aspen::actor
