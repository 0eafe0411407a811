// Ref: the address of an actor that speaks protocol P, local or on another node. A small value;
// copy and compare it freely. It stays the same across restarts of the actor. An empty ref, and the
// ref of a stopped actor, answer not_found.
//
// Thread: any. A ref may outlive its System or node, and answers not_found then. Nothing here
// blocks; a send takes one pooled block.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "node/actors/runtime/detail/endpoint.h"
#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/responder.h"
#include "node/base/assert.h"
#include "node/base/error.h"

namespace aspen::actor {

// A request on its way, with whom to answer.
template <class M>
struct Asked {
  M message;
  Responder<typename M::Reply> responder;
};

// Constant, so that overload costs no allocation.
inline constexpr Error error_mailbox_full{Code::overloaded, "the actor's mailbox is full"};

// How a message of an actor's protocol travels.
template <class M>
struct Travelling {
  static void drop(Letter& letter, [[maybe_unused]] Code code) noexcept {
    if constexpr (Request<M>) {
      payload<Asked<M>>(letter).responder.fail(
          code == Code::overloaded ? error_mailbox_full : Error{code, "the actor stopped"});
      std::destroy_at(&payload<Asked<M>>(letter));
    } else {
      std::destroy_at(&payload<M>(letter));
    }
  }
  static constexpr MessageType type{nullptr, &drop,
                                    Request<M> ? std::string_view() : type_name<M>()};
};

// To a local actor, which knows the message by `index`. Takes the payload from `make` only after
// the mailbox has admitted it. Possible errors: as Ref::tell().
template <class Message, class Make>
Result<void> send_letter(const Address& to, std::uint16_t index, Priority priority,
                         const Make& make) noexcept {
  ASPEN_ASSERT(to.endpoint != nullptr);
  Endpoint& endpoint = *to.endpoint;
  const Admission admission = endpoint.admit(to.generation);
  if (admission == Admission::closed) return fail(Code::not_found, "no such actor");
  if (admission == Admission::full) {
    endpoint.count_refused();
    return tl::unexpected<Error>(error_mailbox_full);
  }
  Letter& letter = make_letter(Travelling<Message>::type, make());
  letter.generation = to.generation;
  letter.index = index;
  letter.order = order_of(priority);
  letter.counted = 1;
  endpoint.push(letter);
  return {};
}

// One message kind of a remote actor. An implementation overrides what it can carry. Any thread.
template <class M>
class RemoteTell {
 public:
  virtual ~RemoteTell() = default;
  // Possible errors: overloaded, unavailable; the message is not consumed then.
  virtual Result<void> send(M&&) noexcept {
    return aspen::fail(Code::unsupported, "this message cannot be sent to a remote actor");
  }
};
template <class M>
class RemoteAsk {
 public:
  virtual ~RemoteAsk() = default;
  // As RemoteTell; on an error neither message nor responder is consumed.
  virtual Result<void> send(M&&, Responder<typename M::Reply>&&) noexcept {
    return aspen::fail(Code::unsupported, "this request cannot be sent to a remote actor");
  }
};
template <class M>
using RemoteKind = std::conditional_t<Request<M>, RemoteAsk<M>, RemoteTell<M>>;

// What an actor on another node can be asked beside its messages. Any thread.
class RemoteTarget {
 public:
  virtual ~RemoteTarget() = default;
  // The name of the actor's node; empty if it is not known.
  [[nodiscard]] virtual std::string node_name() const { return {}; }
  // Answers once: when the actor has ended for good, or at once if it has already; with an error
  // when its node is unreachable.
  // Possible errors: unsupported, overloaded; the responder is not consumed then.
  virtual Result<void> await_end(Responder<void>&&) noexcept {
    return aspen::fail(Code::unsupported, "this remote actor cannot be watched");
  }
  // Answers when messages that were refused as overloaded may be taken again, or with the error
  // that they would get. Possible errors: as await_end().
  virtual Result<void> await_room(Responder<void>&&) noexcept {
    return aspen::fail(Code::unsupported, "this remote actor does not support wait_for_capacity()");
  }
};

// An actor on another node, implemented by who carries messages there. It outlives the refs made of
// it. An implementation says `using RemoteActor<P>::send;` and overrides what it can carry.
template <class P>
class RemoteActor;
template <class... M>
class RemoteActor<Protocol<M...>> : public RemoteTarget, public RemoteKind<M>... {
 public:
  using RemoteKind<M>::send...;
};

template <class P>
class Ref {
 public:
  Ref() noexcept = default;
  explicit Ref(RemoteActor<P>& remote) noexcept : actor_(&remote, 0) {}
  // The runtime's. Precondition: the actor's protocol is P.
  explicit Ref(const Address& address) noexcept : actor_(address) {}
  // Likewise.
  explicit Ref(const AnyRef& actor) noexcept : actor_(actor) {}

  // Possible errors: overloaded (the mailbox is full), not_found (the actor has stopped, or the ref
  // is empty), and those of RemoteTell. On an error the message is not consumed.
  template <AcceptedBy<P> M>
  Result<void> tell(M&& message) const noexcept {
    using Message = std::remove_cvref_t<M>;
    static_assert(!Request<Message>, "send a request with context.ask() or ask_from_outside()");
    if (actor_.generation == 0) return tell_remote(std::forward<M>(message));
    return send<Message>([&] { return Message(std::forward<M>(message)); });
  }

  // As tell(), in the order of messages of that priority: for what must not overtake them.
  template <AcceptedBy<P> M>
  Result<void> tell_as(Priority priority, M&& message) const noexcept {
    using Message = std::remove_cvref_t<M>;
    static_assert(!Request<Message>, "send a request with context.ask() or ask_from_outside()");
    if (actor_.generation == 0) return tell_remote(std::forward<M>(message));
    return send<Message>([&] { return Message(std::forward<M>(message)); }, priority);
  }

  // Sends a request together with the responder that is to answer it: so an actor delegates what it
  // was asked. Possible errors: as tell(); neither is consumed then.
  template <AcceptedBy<P> M, class T>
  Result<void> request(M&& message, Responder<T>&& responder) const noexcept {
    using Message = std::remove_cvref_t<M>;
    static_assert(std::is_same_v<T, typename Message::Reply>,
                  "the responder's type must match the request's Reply");
    if (actor_.generation == 0) {
      if (actor_.target == nullptr) return empty();
      RemoteActor<P>& remote = *static_cast<RemoteActor<P>*>(actor_.target);
      RemoteAsk<Message>& link = remote;
      if constexpr (std::is_lvalue_reference_v<M>) {
        return link.send(Message(message), std::move(responder));
      } else {
        return link.send(std::forward<M>(message), std::move(responder));
      }
    }
    return send<Message>([&] {
      return Asked<Message>{std::forward<M>(message), std::move(responder)};
    });
  }

  // For threads that belong to no actor. `function(Result<Reply>&&)` is called exactly once: on the
  // thread of whoever answers, or from inside this call if the request could not be sent. There is
  // no timeout: a request that may wait carries its deadline.
  template <AcceptedBy<P> M, class F>
  void ask_from_outside(M&& message, F function) const noexcept {
    using Reply = typename std::remove_cvref_t<M>::Reply;
    auto responder = Responder<Reply>::calling(std::move(function));
    const Result<void> sent = request(std::forward<M>(message), std::move(responder));
    // Who could not be asked has not taken it.
    if (!sent) responder.fail(sent.error());  // NOLINT(bugprone-use-after-move)
  }

  [[nodiscard]] explicit operator bool() const noexcept { return actor_.target != nullptr; }
  [[nodiscard]] bool remote() const noexcept { return actor_.remote(); }
  // The name of a remote actor's node. Empty for a local actor, and until that node is known here.
  [[nodiscard]] std::string node() const {
    const RemoteTarget* const actor = remote_actor();
    return actor == nullptr ? std::string() : actor->node_name();
  }
  // Meaningful for local actors only; empty for a remote one.
  [[nodiscard]] Address address() const noexcept { return actor_.address(); }
  [[nodiscard]] AnyRef any() const noexcept { return actor_; }
  // Null for a local actor.
  [[nodiscard]] RemoteActor<P>* remote_actor() const noexcept {
    return remote() ? static_cast<RemoteActor<P>*>(actor_.target) : nullptr;
  }
  // Tells actors apart whose address is empty.
  [[nodiscard]] const void* target() const noexcept { return actor_.target; }
  friend bool operator==(const Ref&, const Ref&) noexcept = default;

 private:
  [[nodiscard]] static Result<void> empty() noexcept {
    return aspen::fail(Code::not_found, "no such actor");
  }

  template <class M>
  Result<void> tell_remote(M&& message) const noexcept {
    using Message = std::remove_cvref_t<M>;
    if (actor_.target == nullptr) return empty();
    RemoteActor<P>& remote = *static_cast<RemoteActor<P>*>(actor_.target);
    RemoteTell<Message>& link = remote;
    if constexpr (std::is_lvalue_reference_v<M>) {
      return link.send(Message(message));
    } else {
      return link.send(std::forward<M>(message));
    }
  }

  // Takes the payload from `make` only after the mailbox has admitted it.
  template <class Message, class Make>
  Result<void> send(const Make& make, Priority priority = priority_of<Message>()) const noexcept {
    return send_letter<Message>(Address{static_cast<Endpoint*>(actor_.target), actor_.generation},
                                P::template index_of<Message>(), priority, make);
  }

  AnyRef actor_;
};
static_assert(sizeof(Ref<Protocol<>>) == 16);

// Whoever takes an M, whatever else it takes: made of a ref to any such actor, here or on another
// node. It is told or asked (Context::ask) that, and can be given to those that are to send nothing
// else. It does not travel to other nodes: a Ref does.
template <class M>
class Recipient {
 public:
  Recipient() noexcept = default;
  template <class P>
  Recipient(const Ref<P>& actor) noexcept  // NOLINT(google-explicit-constructor): it is one
      : actor_(actor.any()), index_(P::template index_of<M>()) {
    static_assert(AcceptedBy<M, P>, "the actor does not accept this message type");
    if (RemoteActor<P>* const remote = actor.remote_actor()) {
      RemoteKind<M>& link = *remote;
      actor_.target = &link;
    }
  }

  // Possible errors: as Ref::tell().
  Result<void> tell(M message) const noexcept {
    static_assert(!Request<M>, "send a request with context.ask()");
    if (actor_.target == nullptr) return none();
    if (actor_.remote()) return remote().send(std::move(message));
    return send(std::move(message));
  }
  // As Ref::request().
  template <class T>
  Result<void> request(M&& message, Responder<T>&& responder) const noexcept {
    static_assert(std::is_same_v<T, typename M::Reply>,
                  "the responder's type must match the request's Reply");
    if (actor_.target == nullptr) return none();
    if (actor_.remote()) return remote().send(std::move(message), std::move(responder));
    return send(Asked<M>{std::move(message), std::move(responder)});
  }

  [[nodiscard]] explicit operator bool() const noexcept { return actor_.target != nullptr; }
  // Empty for a remote one.
  [[nodiscard]] Address address() const noexcept { return actor_.address(); }
  friend bool operator==(const Recipient&, const Recipient&) noexcept = default;

 private:
  [[nodiscard]] static Result<void> none() noexcept {
    return aspen::fail(Code::not_found, "no such actor");
  }
  [[nodiscard]] auto& remote() const noexcept {
    return *static_cast<RemoteKind<M>*>(actor_.target);
  }
  // Consumes the payload only after the mailbox has admitted it.
  template <class Payload>
  Result<void> send(Payload&& payload) const noexcept {
    return send_letter<M>(actor_.address(), index_, priority_of<M>(),
                          [&] { return std::forward<Payload>(payload); });
  }

  AnyRef actor_;
  std::uint16_t index_ = 0;  // of M in the actor's protocol
};

}  // namespace aspen::actor
