// Durable actors (entities): addressed by key, activated on demand on one node, and kept in a
// store.
//
//   struct Account : Durable<Account, Deposit, Balance> {
//     struct State { long cents = 0; } state;
//     long on(Deposit deposit) { return state.cents += deposit.cents; }
//     long on(Balance) const { return state.cents; }
//   };
//
//   use_store(node, store);
//   node.host<Account>("accounts");
//   system.ask(node.entity<Account>("alice"), Deposit{100});
//
// A handler is `on(M)` or `on(M, Context<E>&)`, and returns void, its reply, or a Result. Its new
// state, its posts, reminders and effects, and the request's id are one transaction, and the reply
// leaves after the commit. If it returns an error or throws, none of its changes are kept. A const
// handler, which may take a const Context, is a query and writes nothing. A handler may run again
// if its commit fails, so it acts on the outside world only by effects (effect.h). Only the member
// `state` is stored (state_codec.h).
//
// Node::host<E>(name, args...)  this node runs its share of the entities, each made by E(args...)
// Node::proxy<E>(name)          this node only sends to them
//   Possible errors: failed_precondition (no use_store()), invalid_argument (the name),
//   already_exists (the name or the type), those of System::spawn.
// Node::entity<E>(key)          an EntityRef; without a key, the singleton
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "node/actors/durable/handlers.h"
#include "node/actors/durable/runtime.h"
#include "node/actors/runtime/context.h"
#include "node/actors/runtime/system.h"

namespace aspen::durable {

// The address of an entity, wherever it runs: a value for any thread, for System::ask() and
// Context::ask(). The request is retried until its timeout, and takes effect at most once.
// Possible errors, besides the handler's own:
//   timed_out, connection_lost  the outcome is unknown; see with_request_id()
//   unavailable                 no host accepted it in time
//   invalid_argument            the key, message, reply, state or posts exceed a limit
//   failed_precondition         the stored state cannot be decoded, the handler threw, this node
//                               does not know the type, or its keys belong to another application
//   unsupported                 the host does not know the message
//   no_space, overloaded, permission_denied, unauthenticated, io_error
template <class E>
class EntityRef {
 public:
  using EntityType = E;

  EntityRef() = default;
  EntityRef(actor::Recipient<Send> router, std::string key)
      : router_(router), key_(std::move(key)) {}

  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  // For a request that the caller repeats, from any node: within the deduplication window, the
  // entity handles it once and answers each repetition with the first reply.
  [[nodiscard]] EntityRef with_request_id(const std::string& id) const {
    EntityRef named = *this;
    named.id_ = id;
    return named;
  }

  template <class M>
  [[nodiscard]] Result<ReplyOf<E, M>> ask(actor::System& system, const M& message,
                                          Duration timeout) const {
    Result<Send> send = request(message, timeout);
    if (!send) return tl::unexpected<Error>(send.error());
    return typed<M>(ask_router(system, router_, std::move(*send)));
  }
  template <class A, class M, class F>
  Result<void> ask(const actor::Context<A>& context, const M& message, Duration timeout,
                   F continuation) const {
    Result<Send> send = request(message, timeout);
    if (!send) return tl::unexpected<Error>(send.error());
    const Duration patience = send->timeout + router_grace;
    return context.ask(router_, std::move(*send), patience,
                       [then = std::move(continuation)](A& self, Result<std::string>&& answer,
                                                        actor::Context<A>& own) mutable {
                         then(self, typed<M>(answer), own);
                       });
  }

 private:
  template <class M>
  [[nodiscard]] Result<Send> request(const M& message, Duration timeout) const {
    if (!router_) return tl::unexpected<Error>(unknown_type);
    Result<Encoded> encoded = encode_message<E>(message);
    if (!encoded) return tl::unexpected<Error>(encoded.error());
    return Send{key_, id_, std::move(*encoded), std::clamp(timeout, Duration(0), timeout_max)};
  }
  template <class M>
  [[nodiscard]] static Result<ReplyOf<E, M>> typed(const Result<std::string>& answer) {
    if (!answer) return tl::unexpected<Error>(answer.error());
    remote::Decoder in(*answer, nullptr, remote::Format::named);
    return remote::read_answer<ReplyOf<E, M>>(in);
  }

  actor::Recipient<Send> router_;
  std::string key_;
  std::string id_;
};

// Another entity, as a handler sees it. Valid during that handler.
template <class E>
class EntityPostRef {
 public:
  EntityPostRef(Effects& effects, std::string key) : effects_(effects), key_(std::move(key)) {}

  // Part of the handler's commit. The message takes effect exactly once, after the earlier posts
  // from this entity to that one. Its reply is dropped. If its handler returns an error, or fails
  // in every attempt, it becomes a dead letter.
  template <class M>
  void post(const M& message) const {
    Result<Message> encoded = stored_message(message, kind<E, M>);
    if (encoded) return effects_.posts.push_back({&type_tag<E>, key_, std::move(*encoded)});
    effects_.fault = encoded.error();
  }

 private:
  Effects& effects_;
  std::string key_;
};

template <class Self, class... M>
class Durable {
 public:
  using Messages = typename actor::ProtocolFrom<M...>::Type;
  using DurableType = Self;

  // Called by remote::Node.
  template <class... Args>
  static Result<void> host_on(remote::Node& node, const std::string& name, Args... args) {
    return add_type(node, name,
                    type_info(Messages(), InstanceOf<Self>::behavior(std::move(args)...)));
  }
  static Result<void> proxy_on(remote::Node& node, const std::string& name) {
    return add_type(node, name, type_info(Messages(), std::nullopt));
  }
  [[nodiscard]] static EntityRef<Self> entity_on(remote::Node& node, std::string key) {
    return {router_of(node, &type_tag<Self>), std::move(key)};
  }

 private:
  template <class... Listed>
  static TypeInfo type_info(actor::Protocol<Listed...>, std::optional<Behavior> behavior) {
    return {&type_tag<Self>, {StoredName<Listed>::get()...}, std::move(behavior)};
  }
};

template <class E>
concept IsDurable = requires {
  typename E::DurableType;
};

// Takes the requests of admin.h.
template <IsDurable E>
[[nodiscard]] AdminRef admin(remote::Node& node) {
  return admin_of(node, &type_tag<E>);
}

}  // namespace aspen::durable

namespace aspen::actor {

// What an entity's handler may do. Everything takes effect with the handler's commit.
template <durable::IsDurable E>
class Context<E> {
 public:
  explicit Context(durable::Effects& effects) noexcept : effects_(effects) {}
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  [[nodiscard]] const std::string& key() const noexcept { return effects_.key; }
  // By the host's clock.
  [[nodiscard]] WallTime now() const noexcept { return effects_.now; }
  // False before the entity's first change, and after erase().
  [[nodiscard]] bool exists() const noexcept { return effects_.exists; }

  // This node must host or proxy that type.
  template <class Other>
  [[nodiscard]] durable::EntityPostRef<Other> entity(std::string key = {}) {
    return {effects_, std::move(key)};
  }

  // Delivers `message` to this entity once, no earlier than after `delay`, on whichever node owns
  // it then. It replaces a pending reminder of the same name.
  template <class M>
  void remind(std::string name, SaturatedDuration delay, const M& message) {
    effects_.reminders.push_back({std::move(name), delay, encode(message, durable::kind<E, M>)});
  }
  // The same at a time of the host's clock; at once if that has passed.
  template <class Unit, class M>
  void remind_at(std::string name, std::chrono::sys_time<Unit> due, const M& message) {
    const auto from = std::chrono::floor<Unit>(std::chrono::sys_time<Duration>(now()));
    const SaturatedDuration ahead = std::max(due, from) - from;
    remind(std::move(name), ahead - (Duration(now().ns) - from.time_since_epoch()), message);
  }
  template <class M>
  void remind_at(std::string name, WallTime due, const M& message) {
    remind_at(std::move(name), std::chrono::sys_time<Duration>(due), message);
  }
  // The same every `period` from now on, until it is cancelled or replaced. Periods that pass while
  // the entity is unavailable count as one.
  template <class M>
  void remind_every(std::string name, SaturatedDuration period, const M& message) {
    remind_every(std::move(name), period, period, message);
  }
  template <class M>
  void remind_every(std::string name, SaturatedDuration first_delay, SaturatedDuration period,
                    const M& message) {
    static_assert(AcceptedBy<M, typename E::Messages>, "the entity does not list this message");
    if (period <= Duration::zero()) {
      effects_.fault = Error{Code::invalid_argument, "a reminder's period must be positive"};
    }
    effects_.reminders.push_back({std::move(name), first_delay, encode(message, 0), period});
  }
  void cancel_reminder(std::string name) {
    effects_.reminders.push_back({std::move(name), {}, std::nullopt});
  }

  // Has the actor named by run_effects<M>() carry out `request` after the commit. If M declares a
  // Reply, the entity gets that as a post.
  template <class M>
  void effect(const M& request) {
    using Reply = typename durable::EffectReply<M>::Type;
    static_assert(std::is_void_v<Reply> || AcceptedBy<Reply, typename E::Messages>,
                  "the entity must list the effect's Reply as a message");
    effects_.external.push_back(encode(request, 0));
  }

  // After this handler the entity has its default state and no reminders. Its key leaves the store
  // when the deduplication window has passed.
  void erase() noexcept { effects_.erase = true; }

 private:
  template <class M>
  [[nodiscard]] durable::Message encode(const M& message, std::uint64_t kind) {
    Result<durable::Message> encoded = durable::stored_message(message, kind);
    if (!encoded) effects_.fault = encoded.error();
    return std::move(encoded).value_or(durable::Message{});
  }

  durable::Effects& effects_;
};

}  // namespace aspen::actor
