// How an entity's class is called, and how its messages become bytes. All of it is decided at
// compile time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "node/actors/durable/effect.h"
#include "node/actors/durable/runtime.h"
#include "node/actors/durable/state_codec.h"
#include "node/actors/remote/message_kind.h"
#include "node/actors/runtime/context.h"

namespace aspen::durable {

template <class E>
inline char type_tag = 0;  // not const, so that no linker merges two

template <class Self, class M, class Ctx>
concept Handles = requires(Self& self, M message, Ctx& context) {
  self.on(std::move(message), context);
}
|| requires(Self& self, M message) {
  self.on(std::move(message));
};
template <class E, class M>
inline constexpr bool is_query = Handles<const E, M, const actor::Context<E>>;

template <class E, class M>
auto call_handler(E& entity, M& message, actor::Context<E>& context) {
  static_assert(actor::AcceptedBy<M, typename E::Messages>,
                "the entity does not list this message");
  static_assert(Handles<E, M, actor::Context<E>>, "missing handler: on(M) or on(M, Context<E>&)");
  std::conditional_t<is_query<E, M>, const E&, E&> self = entity;
  if constexpr (requires { self.on(std::move(message), context); }) {
    return self.on(std::move(message), context);
  } else {
    return self.on(std::move(message));
  }
}
template <class E, class M>
using Returned = decltype(call_handler(std::declval<E&>(), std::declval<M&>(),
                                       std::declval<actor::Context<E>&>()));

template <class T>
struct ValueOf {
  using Type = T;
};
template <class T>
struct ValueOf<Result<T>> {
  using Type = T;
};
template <class E, class M>
struct ReplyFor : ValueOf<Returned<E, M>> {};
template <class E, actor::Request M>
struct ReplyFor<E, M> {
  using Type = typename M::Reply;
};
// M::Reply, or else what the handler returns.
template <class E, class M>
using ReplyOf = typename ReplyFor<E, M>::Type;

template <class E, class M>
[[nodiscard]] constexpr std::uint64_t kind_of() noexcept {
  static_assert(actor::AcceptedBy<M, typename E::Messages>,
                "the entity does not list this message");
  static_assert(storable<M>());
  if constexpr (!std::is_void_v<ReplyOf<E, M>>) static_assert(storable<ReplyOf<E, M>>());
  const std::uint64_t name = remote::mark_of(remote::without_namespaces(actor::type_name<M>()));
  return name << 32U | remote::shape_of_parts('>', named_shape<M>, named_shape<ReplyOf<E, M>>);
}
template <class E, class M>
inline constexpr std::uint64_t kind = kind_of<E, M>();

// Possible errors: as encode_value().
template <class E, class M>
[[nodiscard]] Result<Encoded> encode_message(const M& message) {
  Result<std::string> payload = encode_value(message);
  if (!payload) return tl::unexpected<Error>(payload.error());
  return Encoded{kind<E, M>, std::move(*payload)};
}

template <class E, class M>
[[nodiscard]] Behavior::Handler handler_of() {
  Behavior::Handler handler{kind<E, M>, is_query<E, M>, message_type<M>()};
  if constexpr (remote::is_instance<M, EffectFailed>) {
    using Request = decltype(M::request);
    handler.effect = &schema_of<Request>();
    handler.effect_failed = [](const EffectAttempt& last, const std::string& reason) {
      M failed{Request(), last.idempotency_key, reason};
      if (!read_stored(last.payload, failed.request, schema_of<Request>()).empty())
        return Message{};
      return Message{{0, remote::encoded(failed, nullptr, remote::Format::named)}, &schema_of<M>()};
    };
  }
  return handler;
}

template <class E, class Messages = typename E::Messages>
class InstanceOf;
template <class E, class... M>
class InstanceOf<E, actor::Protocol<M...>> final : public Instance {
 public:
  template <class... Args>
  explicit InstanceOf(const Args&... args) : entity_(args...) {}

  template <class... Args>
  [[nodiscard]] static Behavior behavior(Args... args) {
    static_assert(((alike<M> == 1) && ...),
                  "two of the entity's messages have the same name and fields: rename one");
    return {{handler_of<E, M>()...}, [args...] { return std::make_unique<InstanceOf>(args...); }};
  }

  std::string load(std::string_view state) override {
    return StateCodec<State>::read(StoredState(state), entity_.state, &unknown_);
  }
  Result<std::string> save() const override {
    return StateCodec<State>::write(entity_.state, unknown_);
  }
  Result<std::string> handle(const Encoded& message, Effects& effects) override {
    Result<std::string> reply;
    ((message.kind == kind<E, M> ? void(reply = run<M>(message.payload, effects)) : void()), ...);
    return reply;
  }

 private:
  using State = decltype(E::state);
  static_assert(std::is_empty_v<CheckedState<State>>);
  // Stored messages are dispatched by name and fields, without the reply type.
  template <class One>
  static constexpr auto dispatch_key = std::pair(remote::name_mark_of(kind<E, One>),
                                                 named_shape<One>);
  template <class One>
  static constexpr int alike =
      (0 + ... + (kind<E, M> == kind<E, One> || dispatch_key<M> == dispatch_key<One> ? 1 : 0));

  template <class One>
  [[nodiscard]] static Result<One> decode(std::string_view payload, bool stored) {
    if (!stored) return remote::decoded<One>(payload, nullptr, remote::Format::named);
    auto message = One();
    const std::string why = read_stored(payload, message, schema_of<One>());
    if (!why.empty()) return fail(Code::failed_precondition, why);
    return message;
  }
  template <class One>
  [[nodiscard]] Result<std::string> run(std::string_view payload, Effects& effects) {
    using Reply = ReplyOf<E, One>;
    Result<One> message = decode<One>(payload, effects.stored);
    if (!message) return tl::unexpected<Error>(message.error());
    actor::Context<E> context(effects);
    if constexpr (std::is_void_v<Returned<E, One>>) {
      static_assert(std::is_void_v<Reply>, "a request handler must return Reply or Result<Reply>");
      durable::call_handler(entity_, *message, context);
    } else {
      const Result<Reply> reply = durable::call_handler(entity_, *message, context);
      if (!reply) effects.refusal = reply.error();
      if constexpr (!std::is_void_v<Reply>) {
        if (reply && !effects.stored) return encode_value(*reply);
      }
    }
    return std::string();
  }

  E entity_;
  std::string unknown_;  // fields of another release
};

}  // namespace aspen::durable
