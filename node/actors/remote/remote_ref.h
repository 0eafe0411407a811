// Refs across nodes: what stands for an actor of another node, what delivers to one of this node,
// and how a ref travels in a message. It arrives as a ref that leads to the same actor.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "node/actors/remote/session.h"
#include "node/actors/remote/speaker.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/runtime/registry.h"

namespace aspen::remote {

// ---- to an actor of another node

inline constexpr Error node_destroyed{Code::not_found, "the ref has outlived its node"};

// Adds the sending of one message after the other to a RemoteActor.
template <class P, class... M>
class Sending : public actor::RemoteActor<P> {
 public:
  Sending(Session& its_session, Distant& actor) noexcept : session(&its_session), actor_(actor) {}
  Session* session;  // null once the node is destroyed

 protected:
  Distant& actor_;
};
template <class P, class M, class... More>
class Sending<P, M, More...> : public Sending<P, More...> {
 public:
  using Sending<P, More...>::Sending;
  using Sending<P, More...>::send;
  Result<void> send(M&& message) noexcept override {
    if (this->session == nullptr) return tl::unexpected<Error>(node_destroyed);
    return this->session->tell(this->actor_, kind_in<P, M>, &message);
  }
};
template <class P, actor::Request M, class... More>
class Sending<P, M, More...> : public Sending<P, More...> {
 public:
  using Reply = typename M::Reply;
  using Sending<P, More...>::Sending;
  using Sending<P, More...>::send;
  Result<void> send(M&& message, actor::Responder<Reply>&& responder) noexcept override {
    if constexpr (!serializable<M>) {
      return tl::unexpected<Error>(not_serializable(kind_of<M>));
    } else {
      if (this->session == nullptr) return tl::unexpected<Error>(node_destroyed);
      return this->session->ask(this->actor_, kind_in<P, M>, &message, Awaited::Source(responder));
    }
  }
};

template <class P>
class Representative;
template <class... M>
class Representative<actor::Protocol<M...>> final : public Sending<actor::Protocol<M...>, M...> {
 public:
  using Sending<actor::Protocol<M...>, M...>::Sending;
  [[nodiscard]] std::string node_name() const override {
    return this->session == nullptr ? std::string() : this->session->name();
  }
  Result<void> await_end(actor::Responder<void>&& responder) noexcept override {
    if (this->session == nullptr) return tl::unexpected<Error>(node_destroyed);
    return this->session->await_end(this->actor_, std::move(responder));
  }
  Result<void> await_room(actor::Responder<void>&& responder) noexcept override {
    if (this->session == nullptr) return tl::unexpected<Error>(node_destroyed);
    return this->session->await_room(this->actor_, std::move(responder));
  }
};

// ---- to an actor of this node

template <class P, class M>
Result<void> deliver(const actor::AnyRef& to, Decoder& in, const Caller& caller) noexcept {
  if constexpr (!serializable<M>) {
    return tl::unexpected<Error>(not_serializable(kind_of<M>));
  } else {
    auto message = M();
    read(in, message);
    if (!in.done()) {
      return aspen::fail(Code::invalid_argument,
                         "the message is malformed, or an optional field has another type");
    }
    const actor::Ref<P> ref(to);
    if constexpr (actor::Request<M>) {
      using Reply = typename M::Reply;
      auto responder = actor::Responder<Reply>::calling([caller](Result<Reply>&& answer) noexcept {
        caller.answer(&write_answer<Reply>, &answer);
      });
      bool fail_fast = false;
      if constexpr (requires { message.rejected_by_full_mailbox(); })
        fail_fast = message.rejected_by_full_mailbox();
      Result<void> asked = ref.request(std::move(message), std::move(responder));
      if (!asked && fail_fast && asked.error().code == Code::overloaded) {
        responder.fail(asked.error());  // NOLINT(bugprone-use-after-move): not taken
        return {};
      }
      if (!asked) responder.release();  // NOLINT(bugprone-use-after-move): not taken
      return asked;
    } else {
      static_cast<void>(caller);
      return ref.tell(std::move(message));
    }
  }
}

// ---- one constant for each protocol

template <class P>
struct SpeakerOf;
template <class... M>
struct SpeakerOf<actor::Protocol<M...>> {
  using P = actor::Protocol<M...>;
  [[nodiscard]] static Represented represent(Session& session, Distant& actor) {
    auto made = std::make_unique<Representative<P>>(session, actor);
    actor::RemoteActor<P>* const target = made.get();
    Session** const pointer = &made->session;
    return {std::move(made), target, pointer};
  }
  static constexpr std::array<Speaker::Message, sizeof...(M)> messages{
      Speaker::Message{&kind_in<P, M>, &deliver<P, M>}...};
};
template <class P>
inline constexpr Speaker speaker_of{&actor::protocol_tag<P>, SpeakerOf<P>::messages,
                                    &SpeakerOf<P>::represent};

// ---- in a message

template <class P>
struct Codec<actor::Ref<P>> {
  // Whoever gets it may know other messages of that actor: each has its own key.
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return 'r';
  }
  static void write(Encoder& out, const actor::Ref<P>& ref) {
    ActorAddress address;
    if (ref) {
      const auto known =
          out.port() == nullptr
              ? aspen::fail(Code::unsupported, "a ref cannot be serialized without a node")
              : out.port()->address_of(ref.any(), speaker_of<P>);
      if (!known) return out.refuse(known.error());
      address = *known;
    }
    out.number(address.node.id.value);
    out.number(address.node.incarnation.high);
    out.number(address.node.incarnation.low);
    out.number(address.actor);
  }
  static void read(Decoder& in, actor::Ref<P>& ref) {
    ref = {};
    ActorAddress address;
    address.node.id = NodeId(in.number<std::uint64_t>());
    address.node.incarnation.high = in.number<std::uint64_t>();
    address.node.incarnation.low = in.number<std::uint64_t>();
    address.actor = in.number<std::uint64_t>();
    if (!in.ok() || address.actor == 0) return;
    if (in.port() == nullptr) return in.fail();
    const auto actor = in.port()->actor_at(address, speaker_of<P>);
    if (!actor) return in.fail();
    ref = actor::Ref<P>(*actor);
  }
  static void print(std::string& out, const actor::Ref<P>& ref) {
    out.append(ref ? "an actor" : "no actor");
  }
};

}  // namespace aspen::remote
