// The right and the duty to answer one request, once. Keep it to answer later, from any handler or
// thread, or pass it on with the request (Ref::request).
//
// A Responder destroyed unanswered answers connection_lost: the request had been handed to the
// actor and may have taken effect, so the outcome is unknown. (A request that never reached a
// handler is answered by the runtime with shutting_down, which is certain.) An actor that knows
// better answers before it lets go, at the latest in post_stop.
//
// The answer to an asking actor is dropped and counted if that actor has stopped, restarted or
// timed out. Answering neither blocks nor fails.
#pragma once

#include <type_traits>
#include <utility>

#include "node/actors/runtime/detail/endpoint.h"
#include "node/base/error.h"

namespace aspen::actor {

// An answer on its way to the asking actor. It holds the value or the error alone, because a Result
// would not fit into one cache line.
template <class T, class Held>
struct Answer {
  std::uint32_t slot;
  std::uint32_t slot_generation;
  Held held;

  [[nodiscard]] Result<T> take() noexcept {
    if constexpr (std::is_same_v<Held, T>) {
      return Result<T>(tl::in_place, std::move(held));
    } else if constexpr (std::is_same_v<Held, tl::unexpected<Error>>) {
      return held;
    } else {
      return {};
    }
  }
  static void run(Cell& cell, Letter& letter) noexcept;  // context.h
  static void drop(Letter& letter, Code) noexcept { std::destroy_at(&payload<Answer>(letter)); }
  static constexpr MessageType type{&run, &drop};
};

// A function that waits for an answer outside of actors.
template <class T>
struct OutsideHead {
  void (*run)(Letter&, Result<T>&&) noexcept;
};
template <class T, class F>
struct Outside : OutsideHead<T> {
  explicit Outside(F&& f) noexcept : OutsideHead<T>{&call}, function(std::move(f)) {}
  F function;

  static void call(Letter& letter, Result<T>&& result) noexcept {
    Outside& self = payload<Outside>(letter);
    self.function(std::move(result));
    std::destroy_at(&self);
  }
  static void drop(Letter& letter, Code) noexcept { std::destroy_at(&payload<Outside>(letter)); }
  static constexpr MessageType type{nullptr, &drop};
};

template <class T>
class Responder {
 public:
  // Answers nobody.
  Responder() noexcept = default;
  Responder(Responder&& other) noexcept { take(other); }
  Responder& operator=(Responder&& other) noexcept {
    if (this != &other) {
      abandon();
      take(other);
    }
    return *this;
  }
  ~Responder() { abandon(); }

  // One that calls `function(Result<T>&&)`, exactly once, on the thread that answers.
  template <class F>
  [[nodiscard]] static Responder calling(F function) noexcept {
    Responder responder;
    responder.letter_ = &make_letter(Outside<T, F>::type, Outside<T, F>(std::move(function)));
    return responder;
  }

  // Whether an answer is still owed.
  [[nodiscard]] explicit operator bool() const noexcept {
    return endpoint_ != nullptr || letter_ != nullptr;
  }

  // Precondition: not answered yet, except for a Responder that answers nobody.
  void reply(Result<T> result) noexcept { finish(std::move(result)); }
  void reply() noexcept requires std::is_void_v<T> { finish(Result<T>{}); }
  void fail(const Error& error) noexcept { finish(Result<T>(tl::unexpected<Error>(error))); }

  // The runtime's: an answer to a slot of an asking actor.
  struct Slot {
    Address asker;
    std::uint32_t slot;
    std::uint32_t slot_generation;
    Order order;
  };
  explicit Responder(const Slot& slot) noexcept
      : endpoint_(slot.asker.endpoint),
        generation_(slot.asker.generation),
        slot_(slot.slot),
        slot_generation_(slot.slot_generation),
        order_(slot.order) {}
  // The runtime's: nobody waits any more. A function is destroyed without a call.
  void release() noexcept {
    endpoint_ = nullptr;
    if (Letter* letter = std::exchange(letter_, nullptr)) drop_letter(*letter, Code::cancelled);
  }

 private:
  void take(Responder& other) noexcept {
    endpoint_ = std::exchange(other.endpoint_, nullptr);
    letter_ = std::exchange(other.letter_, nullptr);
    generation_ = other.generation_;
    slot_ = other.slot_;
    slot_generation_ = other.slot_generation_;
    order_ = other.order_;
  }
  void abandon() noexcept {
    if (*this) fail(Error{Code::connection_lost, "the actor dropped the request"});
  }
  template <class Held>
  [[nodiscard]] Letter& holding(Held&& held) const noexcept {
    using Sent = Answer<T, Held>;
    return make_letter(Sent::type, Sent{slot_, slot_generation_, std::forward<Held>(held)});
  }
  [[nodiscard]] Letter& answer_of(Result<T>&& result) const noexcept {
    if (!result) return holding(tl::unexpected<Error>(result.error()));
    if constexpr (std::is_void_v<T>) {
      return holding(true);
    } else {
      return holding(std::move(*result));
    }
  }
  void finish(Result<T>&& result) noexcept {
    if (Endpoint* endpoint = std::exchange(endpoint_, nullptr)) {
      Letter& letter = answer_of(std::move(result));
      letter.generation = generation_;
      letter.order = order_;
      endpoint->push(letter);
    } else if (Letter* letter = std::exchange(letter_, nullptr)) {
      payload<OutsideHead<T>>(*letter).run(*letter, std::move(result));
      release_letter(*letter);
    }
  }

  Endpoint* endpoint_ = nullptr;  // of the asking actor
  Letter* letter_ = nullptr;      // an Outside<T, F>
  std::uint32_t generation_ = 0;
  std::uint32_t slot_ = 0;
  std::uint32_t slot_generation_ = 0;
  Order order_ = Order::high;
};

}  // namespace aspen::actor
