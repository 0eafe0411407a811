// How the runtime calls what an actor's author wrote: handlers in each form that actor.h allows,
// hooks, and the constructor. All of it is made at compile time, once per type of actor.
#pragma once

#include <array>
#include <exception>
#include <memory>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "node/actors/runtime/context.h"
#include "node/actors/runtime/detail/cell.h"
#include "node/actors/runtime/ref.h"
#include "node/base/assert.h"

namespace aspen::actor {

// What an actor's code throws is a failure of that actor. A thing that is no std::exception ends
// the process.
template <class F>
void guarded(Cell& cell, const F& run) noexcept {
  try {
    run();
  } catch (const std::exception& thrown) {
    cell.fail(thrown);
  }
}

// ---- handlers

// Calls the handler that A has for M, in the form that its author chose.
template <class A, class M>
void call_handler(Cell& cell, M& message) {
  A& self = *static_cast<A*>(cell.instance());
  Context<A> context(cell);
  if constexpr (requires { self.on(std::move(message), context); }) {
    self.on(std::move(message), context);
  } else if constexpr (requires { self.on(std::move(message)); }) {
    self.on(std::move(message));
  } else {
    static_assert(false, "missing handler: void on(M) or void on(M, Context<A>&)");
  }
}

// The handler of a request that answers by returning.
template <class T, class F>
void reply_with(Responder<T>& responder, const F& handler) {
  if constexpr (std::is_void_v<std::invoke_result_t<F>>) {
    static_assert(std::is_void_v<T>, "a request handler must return Reply or Result<Reply>");
    handler();
    responder.reply();
  } else {
    responder.reply(handler());
  }
}

template <class A, class M>
void call_handler(Cell& cell, Asked<M>& asked) {
  A& self = *static_cast<A*>(cell.instance());
  Context<A> context(cell);
  if constexpr (requires {
                  self.on(std::move(asked.message), std::move(asked.responder), context);
                }) {
    self.on(std::move(asked.message), std::move(asked.responder), context);
  } else if constexpr (requires { self.on(std::move(asked.message), context); }) {
    reply_with(asked.responder, [&] { return self.on(std::move(asked.message), context); });
  } else if constexpr (requires { self.on(std::move(asked.message)); }) {
    reply_with(asked.responder, [&] { return self.on(std::move(asked.message)); });
  } else {
    static_assert(false,
                  "missing handler: Reply on(M), Reply on(M, Context<A>&) or "
                  "void on(M, Responder<Reply>, Context<A>&)");
  }
}

template <class A, class M>
void handle(Cell& cell, Letter& letter) noexcept {
  auto& taken = payload<std::conditional_t<Request<M>, Asked<M>, M>>(letter);
  guarded(cell, [&] { call_handler<A>(cell, taken); });
  std::destroy_at(&taken);
}

template <class A, class P>
struct HandlerTable;
template <class A, class... M>
struct HandlerTable<A, Protocol<M...>> {
  static constexpr std::array<ActorClass::Handler, sizeof...(M) + 1> handlers{&handle<A, M>...,
                                                                              nullptr};
  static constexpr std::array<std::string_view, sizeof...(M) + 1> messages{type_name<M>()...,
                                                                           "answers"};
};

template <class A, class F>
void call_hook(Cell& cell, const F& hook) noexcept {
  Context<A> context(cell);
  guarded(cell, [&] { hook(*static_cast<A*>(cell.instance()), context); });
}

template <class A>
[[nodiscard]] constexpr ActorClass make_class() noexcept {
  ActorClass made{};
  made.name = type_name<A>();
  made.handlers = HandlerTable<A, ProtocolOf<A>>::handlers.data();
  made.messages = HandlerTable<A, ProtocolOf<A>>::messages.data();
  made.handler_count = ProtocolOf<A>::size;
  ASPEN_ASSERT(!made.name.empty());
  ASPEN_ASSERT(made.handlers[made.handler_count] == nullptr);  // the table's end
  made.protocol = &protocol_tag<ProtocolOf<A>>;
  if constexpr (requires { &A::pre_start; }) {
    made.pre_start = [](Cell& cell) noexcept {
      Result<void> ready;
      call_hook<A>(cell, [&](A& self, Context<A>& context) {
        if constexpr (std::is_void_v<decltype(self.pre_start(context))>) {
          self.pre_start(context);
        } else {
          ready = self.pre_start(context);
        }
      });
      return ready;
    };
  }
  if constexpr (requires { &A::post_start; }) {
    made.post_start = [](Cell& cell) noexcept {
      call_hook<A>(cell, [](A& self, Context<A>& context) { self.post_start(context); });
    };
  }
  if constexpr (requires { &A::post_stop; }) {
    made.post_stop = [](Cell& cell) noexcept {
      Context<A> context(cell);
      static_cast<A*>(cell.instance())->post_stop(context);
    };
  }
  if constexpr (requires { &A::batch_end; }) {
    made.batch_end = [](Cell& cell) noexcept {
      call_hook<A>(cell, [](A& self, Context<A>& context) { self.batch_end(context); });
    };
  }
  if constexpr (requires { &A::child_ended; }) {
    made.child_ended = [](Cell& cell, const ChildEnd& end) noexcept {
      call_hook<A>(cell, [&](A& self, Context<A>& context) { self.child_ended(end, context); });
    };
  }
  if constexpr (requires(const A& self, Description& of) { self.describe(of); }) {
    made.describe = [](const void* instance, Description& of) {
      static_cast<const A*>(instance)->describe(of);
    };
  }
  if constexpr (requires(const A& self) { static_cast<bool>(self.unfinished()); }) {
    made.unfinished = [](const void* instance) noexcept {
      return static_cast<bool>(static_cast<const A*>(instance)->unfinished());
    };
  }
  made.destroy = [](void* instance) noexcept {
    std::unique_ptr<A>(static_cast<A*>(instance)).reset();
  };
  return made;
}

template <class A>
inline constexpr ActorClass actor_class = make_class<A>();

template <class A, class F>
class BlueprintFrom final : public Blueprint {
 public:
  BlueprintFrom(ChildOptions child_options, F factory)
      : Blueprint(actor_class<A>, std::move(child_options)), factory_(std::move(factory)) {}
  void* create(Cell& cell) noexcept override {
    std::unique_ptr<A> made;
    guarded(cell, [&] { made = factory_(); });
    return made.release();
  }

 private:
  F factory_;
};

template <class A, class F>
std::unique_ptr<Blueprint> make_blueprint(ChildOptions options, F factory) {
  return std::make_unique<BlueprintFrom<A, F>>(std::move(options), std::move(factory));
}

template <class A, class... Args>
std::unique_ptr<Blueprint> make_blueprint_of(ChildOptions options, Args... args) {
  return make_blueprint<A>(std::move(options), [made_of = std::tuple<Args...>(std::move(args)...)] {
    return std::apply([](const Args&... arg) { return std::make_unique<A>(arg...); }, made_of);
  });
}

}  // namespace aspen::actor
