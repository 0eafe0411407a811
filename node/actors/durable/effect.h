// Effects: how an entity acts on the outside world. A handler records one with Context::effect().
// After the commit, the entity's host asks the actor that the program has named for it:
//
//   struct Charge { using Reply = Charged; long cents; };
//   struct Cashier : Actor<Cashier, Effect<Charge>> { Result<Charged> on(Effect<Charge>); };
//   run_effects<Charge>(node, cashier);
//
// The actor gets each effect at least once, in any order. An error, an exception or a timeout is
// retried. One reply is posted to the entity.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "node/actors/durable/message.h"
#include "node/actors/durable/runtime.h"
#include "node/actors/runtime/actor.h"

namespace aspen::actor {
template <class W>
class Pool;
}  // namespace aspen::actor

namespace aspen::durable {

template <class M>
struct EffectReply {
  using Type = void;
};
template <actor::Request M>
struct EffectReply<M> {
  using Type = typename M::Reply;
};

template <class M>
struct Effect {
  using Reply = typename EffectReply<M>::Type;
  M request;
  std::string idempotency_key;  // the same in every attempt, on every host
  std::string entity;           // its key
  std::uint32_t attempt = 1;    // a number repeats if the entity moves during the attempt
  std::optional<AttemptToken> token = {};

  // Whether the host has stopped waiting for this attempt. For an actor with a queue of its own.
  [[nodiscard]] bool cancelled() const noexcept { return token && token->cancelled(); }
  [[nodiscard]] bool exempt_from_rate_limit() const noexcept { return cancelled(); }
  // A message that waits for a remote mailbox stays encoded, where no cancellation reaches it.
  [[nodiscard]] bool rejected_by_full_mailbox() const noexcept {
    return token && token->cancellable();
  }
  [[nodiscard]] std::uint64_t pool_key() const requires requires(const M& each) { each.pool_key(); }
  { return request.pool_key(); }
};

template <class M, class P>
class EffectRelay;

// The runtime finds this overload by its argument. An exception fails the attempt instead of the
// actor: the retries would exceed its restart limit on one host after the other.
template <class A, class M>
void call_handler(actor::Cell& cell, actor::Asked<Effect<M>>& asked) {
  constexpr bool forwards =
      remote::is_instance<A, actor::Pool> || remote::is_instance<A, EffectRelay>;
  if (!forwards && asked.message.token) {
    const Result<void> started = asked.message.token->start();
    if (!started) return asked.responder.fail(started.error());
  }
  std::string reason = "the effect's actor threw an exception";
  try {
    return actor::call_handler<A, Effect<M>>(cell, asked);
  } catch (const std::exception& thrown) {
    reason.append(": ").append(thrown.what());
  } catch (...) {
    reason.append(" that is not a std::exception");
  }
  asked.responder.fail({Code::failed_precondition, reason.c_str()});
}

// An entity that lists this message gets it when an effect becomes a dead letter or is cancelled.
// The reply can still follow: after a late success, or if the dead letter is retried.
template <class M>
struct EffectFailed {
  M request;
  std::string idempotency_key;
  std::string reason;

  [[nodiscard]] bool outcome_unknown() const { return reason.ends_with(outcome_unknown_suffix); }
};
template <class M>
struct StoredName<EffectFailed<M>> {
  [[nodiscard]] static std::string get() { return "EffectFailed<" + StoredName<M>::get() + ">"; }
};

template <class M, class P>
void send_effect(const actor::Ref<P>& actor, Effect<M>&& effect,
                 actor::Responder<typename Effect<M>::Reply>&& responder) {
  const std::optional<AttemptToken> token = effect.token;
  const Result<void> sent = actor.request(std::move(effect), std::move(responder));
  if (sent) return;
  // This shows the host that the error is not the handler's.
  if (token && sent.error().code == Code::overloaded) token->report_queued();
  responder.fail(sent.error());  // NOLINT(bugprone-use-after-move): not taken
}

template <class M, class P>
[[nodiscard]] auto sender_to(const actor::Ref<P>& actor) {
  using Reply = typename Effect<M>::Reply;
  return [actor](const EffectAttempt& attempt, actor::Responder<Message>&& responder) {
    Effect<M> effect{M(), attempt.idempotency_key, attempt.entity, attempt.number, attempt.token};
    const std::string why = read_stored(attempt.payload, effect.request, schema_of<M>());
    if (!why.empty()) return responder.fail({Code::failed_precondition, why.c_str()});
    auto answer = [to = std::move(responder)](Result<Reply>&& reply) mutable {
      if (!reply) return to.fail(reply.error());
      if constexpr (std::is_void_v<Reply>) {
        to.reply(Message{});
      } else {
        to.reply(stored_message(*reply));
      }
    };
    send_effect(actor, std::move(effect), actor::Responder<Reply>::calling(std::move(answer)));
  };
}

// Names the actor, local or remote, that carries out the effects of type M for all entities on this
// node. Call it on every host, before host(). A later call replaces the actor.
// Possible errors: failed_precondition (no use_store()), invalid_argument (the ref or an option),
// already_exists (another effect differs only in its namespace).
template <class M, class P>
Result<void> run_effects(remote::Node& node, actor::Ref<P> actor,
                         const EffectOptions& options = {}) {
  static_assert(actor::AcceptedBy<Effect<M>, P>, "the actor must list Effect<M> as a message");
  if (!actor) return fail(Code::invalid_argument, "the ref of the effect's actor is empty");
  return add_runner(node, {message_type<M>(), options, sender_to<M>(actor)});
}

// Looks the actor up for each attempt, because a remote ref ends with its process.
template <class M, class P>
class EffectRelay final : public actor::Actor<EffectRelay<M, P>, Effect<M>> {
 public:
  using Ctx = actor::Context<EffectRelay>;
  using Responder = actor::Responder<typename Effect<M>::Reply>;
  EffectRelay(remote::Node& node, std::string name, Duration timeout)
      : node_(node), name_(std::move(name)), timeout_(timeout) {}

  void on(Effect<M>&& effect, Responder&& responder, Ctx& context) {
    const auto to = std::make_shared<Responder>(std::move(responder));
    auto send = [effect = std::move(effect), to](EffectRelay&, Result<actor::Ref<P>>&& found,
                                                 Ctx&) mutable {
      if (!found) return to->fail(found.error());
      if (!found->remote()) effect.token->report_queued();
      send_effect(*found, std::move(effect), std::move(*to));
    };
    const Result<void> asked = node_.find<P>(context, name_, timeout_, std::move(send));
    if (!asked) to->fail(asked.error());
  }

 private:
  remote::Node& node_;
  std::string name_;
  Duration timeout_;
};

// The same for the actor with protocol P that a node exposes under `name`, also after a restart.
// An attempt waits half of its timeout for the actor to appear. Further errors: those of
// System::spawn.
template <class M, class P>
Result<void> run_effects(remote::Node& node, const std::string& name,
                         const EffectOptions& options = {}) {
  static_assert(actor::AcceptedBy<Effect<M>, P>, "the actor must list Effect<M> as a message");
  actor::System* const system = node.internals().system;
  if (system == nullptr) return tl::unexpected(no_store);
  const auto relay = system->spawn<EffectRelay<M, P>>(
      {.mailbox_capacity = durable_mailbox_capacity}, std::ref(node), name, options.timeout / 2);
  if (!relay) return tl::unexpected(relay.error());
  return add_runner(node, {message_type<M>(), options, sender_to<M>(*relay)});
}

}  // namespace aspen::durable
