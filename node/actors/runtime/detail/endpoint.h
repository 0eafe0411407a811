// The part of a local actor that its senders touch: its address, its mailbox, its home worker. An
// endpoint is never freed: a later actor, of this System or of another, reuses it under a higher
// generation, so a ref never dangles.
#pragma once

#include <atomic>
#include <compare>
#include <cstdint>

#include "node/actors/runtime/detail/mailbox.h"
#include "node/actors/runtime/detail/worker.h"

namespace aspen::actor {

// Whether a message may be sent.
enum class Admission : std::uint8_t {
  granted,
  full,    // the mailbox
  closed,  // there is no such actor any more
};

// The first cache line is what senders on other threads touch.
class alignas(cache_line_bytes) Endpoint {
 public:
  Endpoint() noexcept : home_(this) {}
  Endpoint(const Endpoint&) = delete;
  Endpoint& operator=(const Endpoint&) = delete;

  // Any thread. Whether the actor of this generation takes messages.
  [[nodiscard]] bool open(std::uint32_t generation) const noexcept {
    return address_.load() == (std::uint64_t{generation} << 1 | 1);
  }
  // Any thread. Reserves room for one message to the actor of this generation.
  [[nodiscard]] Admission admit(std::uint32_t generation) noexcept;
  // Any thread. Takes a letter; its order and generation are set. Counted letters were admitted. If
  // there are too many now, the oldest is turned away.
  void push(Letter& letter) noexcept;
  // Any thread.
  void count_refused() noexcept { refused_.add_shared(); }
  // Any thread. Whether the caller runs on the actor's worker.
  [[nodiscard]] bool at_home() const noexcept {
    return Worker::current() == home_.load(std::memory_order_relaxed);
  }

  // The link of the home worker's inbox.
  std::atomic<Cell*> next{nullptr};

 protected:
  // On the home worker.
  void turn_away_surplus() noexcept;
  [[nodiscard]] Worker& home() const noexcept {
    return *static_cast<Worker*>(home_.load(std::memory_order_relaxed));
  }
  void set_home(Worker& worker) noexcept { home_.store(&worker, std::memory_order_relaxed); }
  // Without a worker it points to itself, which equals no thread's Worker::current().
  void leave_home() noexcept {
    home_.store(this, std::memory_order_relaxed);
    mailbox_.detach();
  }
  [[nodiscard]] std::uint32_t generation() const noexcept {
    return static_cast<std::uint32_t>(address_.load(std::memory_order_relaxed) >> 1);
  }
  void set_address(std::uint32_t generation, bool is_open) noexcept {
    address_.store(std::uint64_t{generation} << 1 | std::uint64_t{is_open},
                   std::memory_order_release);
  }

  std::atomic<void*> home_;
  // Nobody is admitted any more. Who was shows in the mailbox's depth, and will push: both this and
  // admit() write one of the two and then read the other, in one total order.
  void close() noexcept { address_.fetch_and(~std::uint64_t{1}); }

  std::atomic<std::uint64_t> address_{0};
  Mailbox mailbox_;
  bool scheduled_ = false;  // in the home worker's run queue, or having its turn
  Tally refused_;
};

// For untyped comparison and for the runtime; a Ref is what actors hold.
struct Address {
  Endpoint* endpoint = nullptr;
  std::uint32_t generation = 0;
  friend auto operator<=>(const Address&, const Address&) noexcept = default;
};

// What a Ref holds, without its protocol.
struct AnyRef {
  void* target = nullptr;        // an Endpoint, or a RemoteActor of that protocol
  std::uint32_t generation = 0;  // of a local actor; never 0

  AnyRef() noexcept = default;
  explicit AnyRef(const Address& local) noexcept
      : target(local.endpoint), generation(local.generation) {}
  AnyRef(void* the_target, std::uint32_t its_generation) noexcept
      : target(the_target), generation(its_generation) {}
  [[nodiscard]] bool remote() const noexcept { return target != nullptr && generation == 0; }
  // Empty for a remote actor.
  [[nodiscard]] Address address() const noexcept {
    if (generation == 0) return {};
    return {static_cast<Endpoint*>(target), generation};
  }
  friend auto operator<=>(const AnyRef&, const AnyRef&) noexcept = default;
};

}  // namespace aspen::actor
