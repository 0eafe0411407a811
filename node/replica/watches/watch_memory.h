// Counts the memory of encoded watch events, from their encoding until their client has read them.
// A large event that many streams share counts once.
//
// Owner: Watches. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "node/base/bytes.h"
#include "node/port/memory_budget.h"
#include "node/port/watch.h"

namespace aspen::replica {

class WatchMemory {
 public:
  // `node`, if any, is the budget that watches share with responses. It outlives this object.
  WatchMemory(std::size_t bytes_max, MemoryBudget* node) noexcept
      : bytes_max_(bytes_max), node_(node) {}
  ~WatchMemory();
  WatchMemory(const WatchMemory&) = delete;
  WatchMemory& operator=(const WatchMemory&) = delete;

  // Returns what the piece costs if no other watch has it.
  std::size_t hold(const Bytes& piece);
  void release(const Bytes& piece);

  // What a delivered message holds.
  struct Unread {
    std::size_t size_bytes = 0;  // of the message
    std::size_t own_bytes = 0;
    std::vector<Bytes> shared{};
  };
  // Precondition: its events are held. The result takes them over.
  [[nodiscard]] Unread delivered(const WatchMessage& message);
  void release(const Unread& message);

  // What is left for a revision of that size. Small ones have a reserve, so that they do not wait
  // for the readers of large ones.
  [[nodiscard]] std::size_t left_bytes(std::size_t revision_bytes) const noexcept;
  [[nodiscard]] bool fits(std::size_t revision_bytes) const noexcept {
    return revision_bytes < left_bytes(revision_bytes);
  }
  [[nodiscard]] bool plentiful() const noexcept { return used_bytes_ < bytes_max_ / 8; }
  // The most that one watch gathers of one revision.
  [[nodiscard]] std::size_t revision_bytes_max(bool fragments) const noexcept {
    return fragments ? bytes_max_ / 16 : bytes_max_ / 4 * 3;
  }
  // Whether little is left, or watches were in the way of a response since the last call.
  [[nodiscard]] bool check_pressure() noexcept;

 private:
  void set_used(std::size_t bytes) noexcept;

  const std::size_t bytes_max_;
  MemoryBudget* const node_;
  std::size_t used_bytes_ = 0;
  std::size_t charged_bytes_ = 0;               // to `node_`
  std::uint64_t refusals_ = 0;                  // of `node_`
  std::map<const char*, std::size_t> holders_;  // of each shared piece
};

}  // namespace aspen::replica
