// What Context does with messages that come back to its actor: answers, timers, notices.
#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "node/actors/runtime/context.h"
#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/detail/handlers.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/runtime/responder.h"
#include "node/base/assert.h"

namespace aspen::actor {

// A continuation as a pooled letter.
template <class A, class T, class F>
struct Continuation : ContinuationHead<T> {
  explicit Continuation(F&& f) noexcept
      : ContinuationHead<T>{{&fail_with}, &run_with}, function(std::move(f)) {}
  F function;

  static void run_with(Cell& cell, Letter& letter, Result<T>&& result) noexcept {
    Continuation& self = payload<Continuation>(letter);
    call_hook<A>(cell, [&](A& actor, Context<A>& context) {
      self.function(actor, std::move(result), context);
    });
    std::destroy_at(&self);
  }
  static void fail_with(Cell& cell, Letter& letter, Error error) noexcept {
    run_with(cell, letter, Result<T>(tl::unexpected<Error>(error)));
  }
  static void drop(Letter& letter, Code) noexcept {
    std::destroy_at(&payload<Continuation>(letter));
  }
  static constexpr MessageType type{nullptr, &drop};
};

template <class T, class Held>
void Answer<T, Held>::run(Cell& cell, Letter& letter) noexcept {
  Answer& answer = payload<Answer>(letter);
  if (Letter* waiting = cell.close_ask({answer.slot, answer.slot_generation})) {
    payload<ContinuationHead<T>>(*waiting).run(cell, *waiting, answer.take());
    release_letter(*waiting);
  } else {
    cell.count_late_answer();
  }
  std::destroy_at(&answer);
}

// A message that does not count against the capacity of its receiver, an actor of protocol P.
template <class P, class M>
[[nodiscard]] Letter& make_notice(const Address& to, M&& message) noexcept {
  using Message = std::remove_cvref_t<M>;
  static_assert(!Request<Message>,
                "this message cannot be a request: the reply would have no recipient");
  Letter& letter = make_letter(Travelling<Message>::type, std::forward<M>(message));
  letter.generation = to.generation;
  letter.index = P::template index_of<Message>();
  letter.order = order_of(priority_of<Message>());
  return letter;
}

template <class M>
void set_end_reason([[maybe_unused]] M& message, [[maybe_unused]] EndReason reason) noexcept {
  if constexpr (requires { requires std::is_same_v<decltype(M::reason), EndReason>; }) {
    message.reason = reason;
  }
}

template <class A>
template <class P, AcceptedBy<ProtocolOf<A>> M>
Result<void> Context<A>::watch(const Ref<P>& other, M message) const {
  if (RemoteTarget* const remote = other.remote_actor()) {
    return await_remote(
        *remote, &RemoteTarget::await_end, Duration::max(),
        [message = std::move(message)](A&, Result<void>&& ended, Context<A>& own) mutable noexcept {
          set_end_reason(message, ended ? EndReason::terminated : EndReason::unreachable);
          const Address self = own.self().address();
          self.endpoint->push(make_notice<ProtocolOf<A>>(self, std::move(message)));
        });
  }
  set_end_reason(message, EndReason::terminated);
  return cell_.watch(other.address(),
                     make_notice<ProtocolOf<A>>(cell_.address(), std::move(message)));
}

template <class A>
template <class P>
Result<void> Context<A>::link(const Ref<P>& other) const {
  constexpr auto why = Error{Code::unavailable, "a linked actor has terminated"};
  if (RemoteTarget* const remote = other.remote_actor()) {
    return await_remote(*remote, &RemoteTarget::await_end, Duration::max(),
                        [why](A&, Result<void>&& ended, Context<A>& own) noexcept {
                          constexpr auto lost =
                              Error{Code::unavailable, "the node of a linked actor is unreachable"};
                          own.fail(ended ? why : lost);
                        });
  }
  Letter& letter = make_letter(Control<control::Fail>::type, control::Fail{why});
  letter.generation = cell_.address().generation;
  letter.order = control::Fail::order;
  return cell_.watch(other.address(), letter);
}

template <class A>
template <AcceptedBy<ProtocolOf<A>> M>
Result<void> Context<A>::watch_group(std::string_view group, M message) const {
  return cell_.watch_group(group, [to = cell_.address(), message = std::move(message)] {
    return &make_notice<ProtocolOf<A>>(to, M(message));
  });
}

// A timer's message.
template <class A, class M>
struct Timed {
  TimerId id;
  M message;

  static void run(Cell& cell, Letter& letter) noexcept {
    Timed& timed = payload<Timed>(letter);
    if (cell.timers().deliver(timed.id)) {
      guarded(cell, [&] { call_handler<A>(cell, timed.message); });
    }
    std::destroy_at(&timed);
  }
  static void drop(Letter& letter, Code) noexcept { std::destroy_at(&payload<Timed>(letter)); }
  static constexpr MessageType type{&run, &drop};
};

template <class A>
template <class M>
TimerHandle Context<A>::arm(Duration delay, Duration period, M message) const {
  static_assert(AcceptedBy<M, ProtocolOf<A>>, "the actor must accept the timer's message type");
  static_assert(!Request<M>, "this message cannot be a request: the reply would have no recipient");
  auto source = [generation = cell_.address().generation,
                 message = std::move(message)](TimerId fired) noexcept -> Letter& {
    Letter& letter = make_letter(Timed<A, M>::type, Timed<A, M>{fired, message});
    letter.generation = generation;
    letter.index = ProtocolOf<A>::template index_of<M>();
    letter.order = order_of(priority_of<M>());
    return letter;
  };
  const Result<TimerId> id = cell_.arm(cell_.now() + delay, period, std::move(source));
  if (id) return TimerHandle(cell_.timers(), *id);
  cell_.fail(id.error());
  return {};
}

// The continuation waits in the table of open requests.
template <class A>
template <class T, class F>
Result<AskTable::Key> Context<A>::await_answer(const Address& asked, Duration timeout,
                                               F&& continuation) const {
  ASPEN_ASSERT(timeout >= Duration::zero());
  using Waiting = Continuation<A, T, std::remove_cvref_t<F>>;
  Letter& waiting = make_letter(Waiting::type, Waiting(std::forward<F>(continuation)));
  Result<AskTable::Key> key = cell_.open_ask(waiting, asked, timeout);
  if (!key) drop_letter(waiting, Code::overloaded);
  return key;
}

template <class A>
template <class T>
void Context<A>::withdraw(AskTable::Key key, Responder<T>& responder, Code why) const noexcept {
  responder.release();
  Letter* const unsent = cell_.close_ask(key);
  ASPEN_ASSERT(unsent != nullptr);  // nobody could have answered
  drop_letter(*unsent, why);
}

template <class A>
template <class F>
Result<void> Context<A>::await_remote(RemoteTarget& remote, RemoteWait what, Duration timeout,
                                      F&& continuation) const {
  const Result<AskTable::Key> key =
      await_answer<void>(Address{}, timeout, std::forward<F>(continuation));
  if (!key) return tl::unexpected<Error>(key.error());
  Responder<void> responder({cell_.address(), key->slot, key->generation, Order::high});
  Result<void> sent = (remote.*what)(std::move(responder));
  if (!sent) withdraw(*key, responder, sent.error().code);  // NOLINT(bugprone-use-after-move)
  return sent;
}

template <class A>
template <class P, class F>
Result<void> Context<A>::wait_for_capacity(const Ref<P>& target, SaturatedDuration timeout,
                                           F continuation) const {
  if (RemoteTarget* const remote = target.remote_actor()) {
    return await_remote(*remote, &RemoteTarget::await_room, timeout, std::move(continuation));
  }
  const Address to = target.address();
  if (to.endpoint == nullptr || !to.endpoint->open(to.generation)) {
    return aspen::fail(Code::not_found, "no such actor");
  }
  const Result<AskTable::Key> key = await_answer<void>(to, timeout, std::move(continuation));
  if (!key) return tl::unexpected<Error>(key.error());
  send_control(to, control::AwaitRoom{Responder<void>(
                       {cell_.address(), key->slot, key->generation, Order::high})});
  return {};
}

template <class A>
template <class P, AcceptedBy<P> M, class F>
Result<void> Context<A>::ask(const Ref<P>& target, M&& message, SaturatedDuration timeout,
                             F continuation) const {
  using Message = std::remove_cvref_t<M>;
  static_assert(Request<Message>,
                "ask() needs a request: declare 'using Reply = ...' in the message");
  return ask_target<Message>(target, std::forward<M>(message), timeout, std::move(continuation));
}

template <class A>
template <class Message, class Target, class M, class F>
Result<void> Context<A>::ask_target(const Target& target, M&& message, Duration timeout,
                                    F&& continuation) const {
  using Reply = typename Message::Reply;
  const Result<AskTable::Key> key =
      await_answer<Reply>(target.address(), timeout, std::forward<F>(continuation));
  if (!key) return tl::unexpected<Error>(key.error());
  Responder<Reply> responder(
      {cell_.address(), key->slot, key->generation, order_of(reply_priority_of<Message>())});
  Result<void> sent = target.request(std::forward<M>(message), std::move(responder));
  if (!sent) withdraw(*key, responder, sent.error().code);  // NOLINT(bugprone-use-after-move)
  return sent;
}

}  // namespace aspen::actor
