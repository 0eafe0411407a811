// Context: what an actor may do, handed to every handler and hook. It is valid for that call only,
// on the actor's own thread. Nothing here blocks; effects on other actors are messages.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/runtime/registry.h"
#include "node/actors/runtime/timer.h"

namespace aspen::actor {

template <class A>
using ProtocolOf = typename A::ProtocolType;
template <class A>
using RefTo = Ref<ProtocolOf<A>>;

// Why a watch has fired.
enum class EndReason : std::uint8_t {
  terminated,   // the actor has ended for good, or its node has stopped or restarted
  unreachable,  // its node has not answered for failure_timeout: the actor may still be running
};

// Those that speak P.
template <class P>
[[nodiscard]] std::vector<Ref<P>> refs_to(const std::vector<Groups::Member>& members) {
  std::vector<Ref<P>> refs;
  for (const Groups::Member& each : members) {
    if (each.protocol == &protocol_tag<P>) refs.emplace_back(each.actor);
  }
  return refs;
}

template <class A, class F>
[[nodiscard]] std::unique_ptr<Blueprint> make_blueprint(ChildOptions options, F factory);
template <class A, class... Args>
[[nodiscard]] std::unique_ptr<Blueprint> make_blueprint_of(ChildOptions options, Args... args);

template <class A>
class Context {
 public:
  explicit Context(Cell& cell) noexcept : cell_(cell) {}
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  // The same during one turn.
  [[nodiscard]] Instant now() const noexcept { return cell_.now(); }
  // This actor's own stream of random numbers; it goes on through restarts.
  [[nodiscard]] Prng& prng() const { return cell_.prng(); }
  [[nodiscard]] auto self() const noexcept { return Ref<ProtocolOf<A>>(cell_.address()); }
  [[nodiscard]] Registry& registry() const noexcept;

  // Ends this actor after the current handler: children in reverse order of their start, then
  // post_stop. Further sends are answered not_found, but wait for one that is started again after
  // every end (Restart::permanent).
  void stop() const noexcept { cell_.request_stop(); }
  // Ends this actor for good, whatever its restart option says, when nothing is left to do. From
  // now on nobody can send to it, itself included; it handles what waits and the answers that it
  // awaits, as long as its `unfinished` hook says so, through restarts too. Then its children do
  // the same, the youngest first, each for its stop_deadline at most.
  void drain() const noexcept { cell_.leave(Leaving::drains); }
  // True once the supervisor wants this actor to end: a handler that takes long looks now and then
  // and returns. It may miss a stop that was ordered before the actor's start.
  [[nodiscard]] bool stop_wanted() const noexcept { return cell_.stop_wanted(); }
  // Ends this actor after the current handler, as a failure: batch_end is not called, the message
  // in handling is lost, the supervisor decides what follows. The first error counts.
  void fail(Error error) const noexcept { cell_.fail(error); }
  // The same for a reason outside this actor that passes, such as a full disk: the restart waits
  // for its back-off, and does not count towards ChildOptions::restarts_max.
  void interrupt(Error error) const noexcept { cell_.interrupt(error); }

  // Starts a child, made by B(args...) now and at every restart: args are copied, std::ref refers.
  // The ref takes messages at once. If that is not possible this actor fails with overloaded (too
  // many children or actors), already_exists (the name) or invalid_argument (an option out of its
  // limits), and the ref is empty.
  template <class B, class... Args>
  Ref<ProtocolOf<B>> spawn(ChildOptions options = {}, Args... args) const {
    return or_fail<B>(cell_.spawn(make_blueprint_of<B>(std::move(options), std::move(args)...)));
  }
  // The same, made by `factory()`, which gives a std::unique_ptr<B>.
  template <class B, class F>
  Ref<ProtocolOf<B>> spawn_from(ChildOptions options, F factory) const {
    return or_fail<B>(cell_.spawn(make_blueprint<B>(std::move(options), std::move(factory))));
  }
  // The same as spawn_from, with the error for the caller.
  template <class B, class F>
  [[nodiscard]] Result<Ref<ProtocolOf<B>>> try_spawn_from(ChildOptions options, F factory) const {
    const auto address = cell_.spawn(make_blueprint<B>(std::move(options), std::move(factory)));
    if (!address) return tl::unexpected<Error>(address.error());
    return Ref<ProtocolOf<B>>(*address);
  }
  // Stops a child for good, whatever its restart option says. Does nothing if it is none of ours.
  template <class P>
  void stop_child(const Ref<P>& child) const noexcept {
    cell_.stop_child(child.address());
  }

  // Has a child drain(): it may take as long as it needs, and can be stopped nevertheless.
  template <class P>
  void drain_child(const Ref<P>& child) const noexcept {
    cell_.drain_child(child.address());
  }

  // When a child is restarted, so are these others: they are stopped in reverse order of their
  // start, and all are started again when the back-off is over. One that does not stop by its
  // deadline makes this actor fail. Those that are temporary end for good. Holds for this instance.
  void restart_children(RestartStrategy which) const noexcept { cell_.restart_children(which); }

  // Delivers `message` to this actor once `other` has ended for good; a restart is no end. If it
  // has already, or the ref is empty, it comes at once. The next instance of this actor watches
  // anew. The message also comes when the node of a remote actor is unreachable: a member
  // `EndReason reason` of the message, if it has one, is set to tell the two cases apart.
  // Possible errors: overloaded (this actor watches too many), unsupported (`other` is on a node
  // from which nobody tells).
  template <class P, AcceptedBy<ProtocolOf<A>> M>
  Result<void> watch(const Ref<P>& other, M message) const;

  // For an actor that cannot do without `other`: it fails when that has ended for good or is
  // unreachable, and at once if it is so already.
  // The next instance links anew; two that need each other do so both.
  // Possible errors: as watch().
  template <class P>
  Result<void> link(const Ref<P>& other) const;

  // Process groups. "orders/eu" is in the scope "orders/". Possible errors: invalid_argument (the
  // name), overloaded.
  Result<void> join(std::string_view group) const { return cell_.join(group); }
  void leave(std::string_view group) const { cell_.leave(group); }
  // Those that speak P, in the order in which they joined; some may be on other nodes.
  template <class P>
  [[nodiscard]] std::vector<Ref<P>> members(std::string_view group) const {
    return refs_to<P>(cell_.members(group));
  }
  // The groups of a scope that have members; empty: all groups.
  [[nodiscard]] std::vector<std::string> groups(std::string_view scope = {}) const;
  // Delivers `message` to this actor after each change of the group, or of any in that scope, until
  // this instance ends.
  // Possible errors: as join().
  template <AcceptedBy<ProtocolOf<A>> M>
  Result<void> watch_group(std::string_view group, M message) const;

  // Sends a request. `continuation(A& self, Result<Reply>&&, Context<A>&)`, noexcept, runs in this
  // actor as a message of the request's reply_priority, once: with the answer, or timed_out when
  // none has come after `timeout`, whichever is first; the other is dropped and counted. It never
  // runs if this actor ends or restarts before.
  // Possible errors: overloaded (the target's mailbox or this actor's table of open requests is
  // full), not_found, and those of RemoteAsk; the continuation does not run then, and the message
  // is not consumed.
  template <class P, AcceptedBy<P> M, class F>
  Result<void> ask(const Ref<P>& target, M&& message, SaturatedDuration timeout,
                   F continuation) const;

  // The same for one that is known to take this request.
  template <Request M, class F>
  Result<void> ask(const Recipient<M>& target, M message, SaturatedDuration timeout,
                   F continuation) const {
    return ask_target<M>(target, std::move(message), timeout, std::move(continuation));
  }

  // The same for a durable actor (node/actors/durable).
  template <class Entity, class M, class F, class = typename Entity::EntityType>
  Result<void> ask(const Entity& target, M message, SaturatedDuration timeout,
                   F continuation) const {
    return target.ask(*this, message, timeout, std::move(continuation));
  }

  // For who was refused as `target` is full: `continuation(A& self, Result<void>&&, Context<A>&)`
  // runs once, when half of that mailbox is free, or with an error: timed_out, or connection_lost
  // if the target has ended meanwhile. Others may have taken the room then; tell() says so.
  // Possible errors: overloaded (too many requests are open), not_found, unsupported (`target` is
  // on a node from which nobody tells); the continuation does not run then.
  template <class P, class F>
  Result<void> wait_for_capacity(const Ref<P>& target, SaturatedDuration timeout,
                                 F continuation) const;

  // Delivers `message` to this actor after `delay`, or every `period` from now on. Keep the handle:
  // destroying it cancels. It must not outlive the actor. All timers of an instance end with it. If
  // the actor has limits::actor_timers_max already, it fails with overloaded.
  template <class M>
  TimerHandle after(SaturatedDuration delay, M message) const {
    return arm(delay, Duration::zero(), std::move(message));
  }
  // Precondition: period > 0.
  template <class M>
  TimerHandle every(SaturatedDuration period, M message) const {
    return arm(period, period, std::move(message));
  }

 private:
  template <class B>
  Ref<ProtocolOf<B>> or_fail(const Result<Address>& address) const noexcept {
    if (address) return Ref<ProtocolOf<B>>(*address);
    cell_.fail(address.error());
    return {};
  }
  template <class M>
  TimerHandle arm(Duration delay, Duration period, M message) const;
  template <class Message, class Target, class M, class F>
  Result<void> ask_target(const Target& target, M&& message, Duration timeout,
                          F&& continuation) const;
  template <class T, class F>
  Result<AskTable::Key> await_answer(const Address& asked, Duration timeout,
                                     F&& continuation) const;
  using RemoteWait = Result<void> (RemoteTarget::*)(Responder<void>&&) noexcept;
  template <class F>
  Result<void> await_remote(RemoteTarget& remote, RemoteWait what, Duration timeout,
                            F&& continuation) const;
  // A request was not sent, so that its continuation does not run.
  template <class T>
  void withdraw(AskTable::Key key, Responder<T>& responder, Code why) const noexcept;

  Cell& cell_;
};

}  // namespace aspen::actor
