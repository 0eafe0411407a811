// Refs across nodes: what stands for an actor of another node, what delivers to one of this node,
// and how a ref travels in a message. It arrives as a ref that leads to the same actor.
#pragma once

#include <array>
#include <memory>
#include <type_traits>
#include <utility>

#include "node/actor/ref.h"
#include "node/actor/registry.h"
#include "node/remote/session.h"
#include "node/remote/speaker.h"

namespace aspen::remote {

// ---- to an actor of another node

inline constexpr const char* does_not_travel =
    "a field of this message is not serializable: see node/remote/codec.h for supported types";

// Adds the sending of one message after the other to a RemoteActor.
template <class Base, class... M>
class Sending : public Base {
 protected:
  Sending(Session& session, Distant& actor) noexcept : session_(session), actor_(actor) {}
  Session& session_;
  Distant& actor_;
};
template <class Base, class M, class... More>
class Sending<Base, M, More...> : public Sending<Base, More...> {
 public:
  using Sending<Base, More...>::Sending;
  using Sending<Base, More...>::send;
  Result<void> send(M&& message) noexcept override {
    if constexpr (kind_of<M>.shape == 0) {
      return aspen::fail(Code::unsupported, does_not_travel);
    } else {
      return this->session_.tell(this->actor_, kind_of<M>, &message);
    }
  }
};
template <class Base, actor::Request M, class... More>
class Sending<Base, M, More...> : public Sending<Base, More...> {
 public:
  using Reply = typename M::Reply;
  using Sending<Base, More...>::Sending;
  using Sending<Base, More...>::send;
  Result<void> send(M&& message, actor::Responder<Reply>&& responder) noexcept override {
    if constexpr (kind_of<M>.shape == 0) {
      return aspen::fail(Code::unsupported, does_not_travel);
    } else {
      return this->session_.ask(this->actor_, kind_of<M>, &message, Awaited::Source(responder));
    }
  }
};

template <class P>
class Representative;
template <class... M>
class Representative<actor::Protocol<M...>> final
    : public Sending<actor::RemoteActor<actor::Protocol<M...>>, M...> {
  using Base = Sending<actor::RemoteActor<actor::Protocol<M...>>, M...>;

 public:
  Representative(Session& session, Distant& actor) noexcept : Base(session, actor) {}
  Result<void> await_end(actor::Responder<void>&& responder) noexcept override {
    return this->session_.await_end(this->actor_, std::move(responder));
  }
  Result<void> await_room(actor::Responder<void>&& responder) noexcept override {
    return this->session_.await_room(this->actor_, std::move(responder));
  }
};

// ---- to an actor of this node

template <class P, class M>
Result<void> deliver(const actor::AnyRef& to, Decoder& in, const Caller& caller) noexcept {
  if constexpr (kind_of<M>.shape == 0) {
    return aspen::fail(Code::unsupported, does_not_travel);
  } else {
    auto message = M();
    read(in, message);
    if (!in.done()) return aspen::fail(Code::invalid_argument, "the message is malformed");
    const actor::Ref<P> ref(to);
    if constexpr (actor::Request<M>) {
      using Reply = typename M::Reply;
      auto responder = actor::Responder<Reply>::calling([caller](Result<Reply>&& answer) noexcept {
        caller.answer(&write_answer<Reply>, &answer);
      });
      Result<void> asked = ref.request(std::move(message), std::move(responder));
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
    return {std::move(made), target};
  }
  static constexpr std::array<Speaker::Message, sizeof...(M)> messages{
      Speaker::Message{&kind_of<M>, &deliver<P, M>}...};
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
