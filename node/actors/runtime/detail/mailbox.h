// A mailbox: four lanes (signal, stop, supervision, message), and four priorities in the message
// lane. What other threads send arrives in one multi-producer list and is moved over as a whole;
// what the home worker's own actors send goes to the private lists without an atomic operation.
// Since an actor never leaves its home worker, both keep the order of each sender; and since a
// local push moves over first what has arrived, a message never overtakes one that caused it.
//
// Bounds: the message lane holds at most `capacity` messages that were admitted, or, if it turns
// away the oldest, as many again that have arrived and were not moved over; timers and answers
// are not counted, their numbers are bounded by limits::actor_timers_max and asks_pending_max of
// the receiver. The system lanes hold one signal of each kind and one notice per child.
//
// Thread: admit_remote and push_remote: any. All else: the home worker.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <string_view>
#include <type_traits>
#include <utility>

#include "node/actors/runtime/protocol.h"
#include "node/base/assert.h"
#include "node/base/error.h"
#include "node/base/limits.h"

namespace aspen::actor {

class Cell;
struct Letter;

// Lanes and priorities in the order in which they are served.
enum class Order : std::uint8_t { signal, stop, supervision, urgent, high, normal, low };
inline constexpr std::size_t orders = 7;

[[nodiscard]] constexpr Order order_of(Priority priority) noexcept {
  return static_cast<Order>(static_cast<std::uint8_t>(Order::urgent) +
                            static_cast<std::uint8_t>(priority));
}

// What can be done with a message whose type is not known.
struct MessageType {
  // Handles and destroys the payload; null if the actor's class knows how.
  void (*run)(Cell&, Letter&) noexcept;
  // Destroys the payload; a request is answered with the code.
  void (*drop)(Letter&, Code) noexcept;
  // What was told, as its sender calls it. Empty: the sender hears of a drop, or there is none.
  std::string_view told = {};
};

enum class Counted : std::uint8_t { no, yes };

// What travels between two processors, and costs more than anything else that a message does.
inline constexpr std::size_t cache_line_bytes = 64;

inline constexpr std::uint16_t no_index = UINT16_MAX;  // an answer, or the runtime's own

// The head of a pooled block; the payload follows.
struct Letter {
  std::atomic<Letter*> next{nullptr};
  const MessageType* type = nullptr;
  std::uint32_t generation = 0;    // of the actor it is meant for
  std::uint16_t index = no_index;  // in the actor's protocol
  Order order = Order::normal;
  std::uint8_t size_class : 4 = 0;
  std::uint8_t counted : 4 = 0;  // in the mailbox's depth
};
static_assert(sizeof(Letter) == 24);

inline constexpr std::array<std::size_t, 5> block_bytes = {64, 128, 256, 512, 576};
static_assert(limits::message_bytes_max + sizeof(Letter) == block_bytes.back());

// Memory of a block of that size class, from this thread's cache. Any thread may release it.
[[nodiscard]] void* allocate_block(std::size_t size_class) noexcept;
void release_block(void* block, std::size_t size_class) noexcept;

[[nodiscard]] constexpr std::uint8_t size_class_of(std::size_t size_bytes) noexcept {
  std::uint8_t size_class = 0;
  while (size_class + 1u < block_bytes.size() && block_bytes[size_class] < size_bytes) ++size_class;
  return size_class;
}

template <class Payload>
[[nodiscard]] Payload& payload(Letter& letter) noexcept {
  return *std::launder(
      reinterpret_cast<Payload*>(reinterpret_cast<std::byte*>(&letter) + sizeof(Letter)));
}

// Takes a block and moves `value` into it. Does not fail: out of memory ends the process.
template <class Payload>
[[nodiscard]] Letter& make_letter(const MessageType& type, Payload&& value) noexcept {
  using Value = std::remove_cvref_t<Payload>;
  static_assert(sizeof(Value) <= limits::message_bytes_max,
                "message is larger than the limit of 552 bytes: put its contents in a unique_ptr");
  static_assert(alignof(Value) <= alignof(Letter));
  constexpr std::uint8_t size_class = size_class_of(sizeof(Letter) + sizeof(Value));
  Letter* letter = std::construct_at(static_cast<Letter*>(allocate_block(size_class)));
  letter->type = &type;
  letter->size_class = size_class & 0xf;
  std::construct_at(&payload<Value>(*letter), std::forward<Payload>(value));
  return *letter;
}

// Precondition: the payload is destroyed.
inline void release_letter(Letter& letter) noexcept {
  const std::size_t size_class = letter.size_class;
  std::destroy_at(&letter);
  release_block(&letter, size_class);
}

inline void drop_letter(Letter& letter, Code code) noexcept {
  letter.type->drop(letter, code);
  release_letter(letter);
}

// A count that one thread writes and any reads.
class Tally {
 public:
  void add(std::uint64_t n = 1) noexcept {
    value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }
  void set(std::uint64_t n) noexcept { value_.store(n, std::memory_order_relaxed); }
  // For the rare case that several threads write.
  void add_shared(std::uint64_t n = 1) noexcept { value_.fetch_add(n, std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t get() const noexcept {
    return value_.load(std::memory_order_relaxed);
  }

 private:
  std::atomic<std::uint64_t> value_{0};
};

// Many producers, one consumer: a push is one exchange, a take removes everything. A push that
// found the list at rest tells its caller so, once per rest.
template <class T>
class ArrivalList {
 public:
  enum class Found : std::uint8_t { at_rest, in_use };

  // Any thread. `item` must not be in a list.
  Found push(T& item) noexcept {
    item.next.store(unlinked(), std::memory_order_relaxed);
    T* const old = head_.exchange(&item);
    item.next.store(old, std::memory_order_release);
    return old == rest() ? Found::at_rest : Found::in_use;
  }

  // Everything that arrived, oldest first, linked by `next` with null at the end; null if there is
  // nothing, or if a producer is between its two writes: arrived() tells.
  [[nodiscard]] T* take() noexcept {
    // Producers write beside the members: those change only if this is interrupted.
    T* cursor = cursor_;
    T* reversed = reversed_;
    if (cursor == nullptr) {
      T* const head = head_.load(std::memory_order_relaxed);
      if (head == nullptr || head == rest()) return nullptr;
      cursor = head_.exchange(nullptr, std::memory_order_acquire);
    }
    while (cursor != nullptr && cursor != rest()) {
      T* const older = linked(*cursor);
      if (older == unlinked()) {
        cursor_ = cursor;
        reversed_ = reversed;
        return nullptr;
      }
      cursor->next.store(reversed, std::memory_order_relaxed);
      reversed = cursor;
      cursor = older;
    }
    if (cursor_ != nullptr) cursor_ = reversed_ = nullptr;
    return reversed;
  }

  // Whether take() would find something, now or soon.
  [[nodiscard]] bool arrived() const noexcept {
    if (cursor_ != nullptr) return true;
    T* const head = head_.load();
    return head != nullptr && head != rest();
  }

  // The same for who does nothing but wait for it, and takes it then: like every comparison with an
  // exchange it claims the cache line, where a load fetches a copy that take() has to claim again.
  [[nodiscard]] bool poll() noexcept {
    if (cursor_ != nullptr) return true;
    T* head = nullptr;
    return !head_.compare_exchange_strong(head, nullptr) && head != rest();
  }

  // The next push finds the list at rest. False if something has arrived.
  // Precondition: the list is not at rest already.
  [[nodiscard]] bool try_rest() noexcept {
    if (cursor_ != nullptr) return false;
    T* expected = nullptr;
    return head_.compare_exchange_strong(expected, rest(), std::memory_order_acq_rel,
                                         std::memory_order_relaxed);
  }
  // Undoes try_rest(), if nothing has arrived since.
  void end_rest() noexcept {
    T* expected = rest();
    head_.compare_exchange_strong(expected, nullptr);
  }

 private:
  // A producer is a few instructions away from linking its item, unless it lost its processor.
  static constexpr int spins_max = 64;

  [[nodiscard]] static T* unlinked() noexcept { return reinterpret_cast<T*>(std::uintptr_t{1}); }
  [[nodiscard]] static T* rest() noexcept { return reinterpret_cast<T*>(std::uintptr_t{2}); }
  // Claims the item's cache line (see poll()): what follows writes to it.
  [[nodiscard]] static T* linked(T& item) noexcept {
    T* older = unlinked();
    for (int i = 0; i < spins_max && older == unlinked(); ++i) {
      item.next.compare_exchange_strong(older, unlinked(), std::memory_order_acquire);
    }
    return older;
  }

  std::atomic<T*> head_{nullptr};
  T* cursor_ = nullptr;    // taken, not yet reversed
  T* reversed_ = nullptr;  // oldest first
};

class Mailbox {
 public:
  Mailbox() noexcept;
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  // Counts one more message. False if the message lane is full; nothing has changed then.
  [[nodiscard]] bool admit_local() noexcept;
  [[nodiscard]] bool admit_remote() noexcept;
  // Takes the latter back.
  void forgo_remote() noexcept { remote_depth_.fetch_sub(1, std::memory_order_relaxed); }

  // Precondition: a counted letter was admitted on the same side.
  void push_local(Letter& letter) noexcept;
  // True if the caller has to hand the actor to its worker.
  [[nodiscard]] bool push_remote(Letter& letter) noexcept;

  // Moves over what other threads have sent. False if that was nothing.
  bool drain() noexcept;
  // The next letter of the lanes up to `last`, or null.
  [[nodiscard]] Letter* pop(Order last) noexcept;
  [[nodiscard]] bool has(Order last) const noexcept;
  [[nodiscard]] bool arrived() const noexcept { return arrivals_.arrived(); }

  // The worker was handed the actor by another thread.
  void set_submitted() noexcept { submitted_ = true; }
  // From now on a remote push asks its caller to hand the actor over. False if something arrived.
  [[nodiscard]] bool try_rest() noexcept;
  // There is no worker: until try_rest() succeeds, no push asks its caller to hand the actor over.
  void detach() noexcept {
    arrivals_.end_rest();
    submitted_ = true;
  }

  // More messages than its capacity: those of other threads were admitted beyond it.
  [[nodiscard]] bool overfull() const noexcept {
    return private_depth_.load(std::memory_order_relaxed) > capacity();
  }
  // Of the admitted messages; null if there is none.
  [[nodiscard]] Letter* pop_oldest_of_lowest() noexcept;

  [[nodiscard]] std::uint32_t capacity() const noexcept {
    return capacity_.load(std::memory_order_relaxed);
  }
  // `admitted`: as many are let in, at least `capacity`.
  void set_capacity(std::uint32_t capacity, std::uint32_t admitted) noexcept {
    ASPEN_ASSERT(admitted >= capacity);
    capacity_.store(capacity, std::memory_order_relaxed);
    admitted_max_.store(admitted, std::memory_order_relaxed);
  }
  // Any thread; exact when nobody sends.
  [[nodiscard]] std::uint32_t depth() const noexcept {
    return remote_depth_.load() + private_depth_.load(std::memory_order_relaxed);
  }

 private:
  void append(Letter& letter) noexcept;
  void show_depth() noexcept {
    const std::uint32_t depth = private_depth_.load(std::memory_order_relaxed);
    if (shown_depth_.load(std::memory_order_relaxed) != depth) {
      shown_depth_.store(depth, std::memory_order_relaxed);
    }
  }
  // The letter behind `before` in a list that is not empty.
  [[nodiscard]] Letter* take_after(std::size_t list, Letter& before) noexcept;

  // Of senders on other threads; the last in the cache line that Endpoint begins with.
  ArrivalList<Letter> arrivals_;
  std::atomic<std::uint32_t> remote_depth_{0};  // admitted from other threads, not yet drained
  std::atomic<std::uint32_t> shown_depth_{0};   // at least private_depth_, which is read if need be
  std::atomic<std::uint32_t> capacity_{0};
  std::atomic<std::uint32_t> admitted_max_{0};
  // Written by the home worker with each message.
  std::atomic<std::uint32_t> private_depth_{0};
  std::uint8_t occupied_ = 0;  // a bit per list that is not empty
  bool submitted_ = false;     // the right to put the arrivals at rest is here
  // Circular lists: the newest letter, whose next is the oldest.
  std::array<Letter*, orders> newest_{};
};

// The actors that other threads have made runnable, and whether their worker sleeps.
template <class T>
class Inbox {
 public:
  // Any thread. True if the caller has to wake the worker.
  [[nodiscard]] bool push(T& item) noexcept {
    // Of this push and fall_asleep() one sees the other: all four accesses are in one total order.
    list_.push(item);
    return asleep_.load() && asleep_.exchange(false);
  }
  [[nodiscard]] T* take() noexcept { return list_.take(); }
  [[nodiscard]] bool arrived() const noexcept { return list_.arrived(); }
  [[nodiscard]] bool poll() noexcept { return list_.poll(); }

  // True if the worker may sleep now: nothing has arrived, and whatever arrives from here wakes it.
  [[nodiscard]] bool fall_asleep() noexcept {
    asleep_.store(true);
    if (!list_.arrived()) return true;
    asleep_.store(false);
    return false;
  }
  void awake() noexcept { asleep_.store(false, std::memory_order_relaxed); }

 private:
  // Apart, since the first changes all the time, and from what else the worker writes.
  alignas(cache_line_bytes) ArrivalList<T> list_;
  alignas(cache_line_bytes) std::atomic<bool> asleep_{false};
};

}  // namespace aspen::actor
