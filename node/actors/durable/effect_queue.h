// The effects of one type that a host has read from the store, in FIFO order. One entity gets at
// most half of the attempts in flight, so that its effects cannot hold up all others if they hang.
//
// Owner: a Host. No I/O. Bounds: below; further effects wait in the store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "node/actors/durable/inbox.h"

namespace aspen::durable {

class EffectQueue {
 public:
  static constexpr std::size_t waiting_max = 1024;
  static constexpr std::size_t waiting_of_entity_max = 128;

  struct Item {
    store::Revision fence = 0;  // of its shard
    Delivery effect;
  };

  void push(Item item);
  // The next that may start.
  [[nodiscard]] std::optional<Item> pop();
  // Attempts have increasing numbers.
  void started(std::uint64_t attempt, Item item, const EffectOptions& options, Instant now);
  // Nothing if it has expired. The timeouts of later attempts begin again, because they may have
  // waited behind this one in the actor's mailbox.
  [[nodiscard]] std::optional<Item> answered(std::uint64_t attempt, Instant now);
  [[nodiscard]] std::optional<Item> expired(Instant now);

  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_.size(); }
  [[nodiscard]] std::size_t waiting(const std::string& entity) const;

 private:
  struct Running {
    Item item;
    Instant since;
  };
  [[nodiscard]] Item finish(std::uint64_t attempt);

  std::list<Item> waiting_;
  std::map<std::uint64_t, Running> running_;
  // By entity, without zeros.
  std::map<std::string, std::size_t> waiting_of_;
  std::map<std::string, std::size_t> running_of_;
  EffectOptions options_;
};

}  // namespace aspen::durable
