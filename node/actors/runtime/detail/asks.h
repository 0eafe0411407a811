// The requests of one actor that wait for an answer: slots with a deadline and a continuation. The
// slot's generation travels with the request and comes back with the answer, so that an answer that
// comes too late finds nothing.
//
// Thread: the home worker. Bound: limits::asks_pending_max.
#pragma once

#include <cstdint>
#include <vector>

#include "node/actors/runtime/detail/endpoint.h"
#include "node/actors/runtime/detail/mailbox.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::actor {

// The head of a continuation's payload. All destroy the payload; the caller releases the letter.
struct ContinuationBase {
  void (*fail)(Cell&, Letter&, Error) noexcept;
};
template <class T>
struct ContinuationHead : ContinuationBase {
  void (*run)(Cell&, Letter&, Result<T>&&) noexcept;
};

class AskTable {
 public:
  struct Key {
    std::uint32_t slot;
    std::uint32_t generation;
  };

  AskTable() = default;
  AskTable(const AskTable&) = delete;
  AskTable& operator=(const AskTable&) = delete;
  ~AskTable() { clear(); }

  [[nodiscard]] bool full() const noexcept { return pending_ >= limits::asks_pending_max; }
  // Precondition: not full. Owns the continuation until take(). `asked`: empty if it is on another
  // node. A deadline of never(): it waits for an event, and nobody owes an answer.
  [[nodiscard]] Key put(Letter& continuation, Instant deadline, const Address& asked);
  // Null if the slot was given up meanwhile.
  [[nodiscard]] Letter* take(Key key) noexcept;
  // A continuation whose deadline is not after `now`, searched from the slot `cursor` on, which is
  // moved behind it; null if none.
  [[nodiscard]] Letter* take_expired(Instant now, std::size_t& cursor) noexcept;
  [[nodiscard]] Instant next_deadline() const noexcept;
  // Destroys all continuations; answers still to come are late.
  void clear() noexcept;
  [[nodiscard]] std::size_t pending() const noexcept { return pending_; }
  [[nodiscard]] bool answers_owed() const noexcept { return pending_ > events_; }
  // Whose answers are awaited, each once, some of them if they are many.
  [[nodiscard]] std::vector<Address> asked() const;

 private:
  struct Slot {
    Letter* continuation = nullptr;
    Instant deadline;
    std::uint32_t generation = 0;
    Address asked = {};
  };
  [[nodiscard]] Letter* release(std::size_t slot) noexcept;

  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::size_t pending_ = 0;
  std::size_t events_ = 0;  // of them
};

}  // namespace aspen::actor
