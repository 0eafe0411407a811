// What the actors of one type of entity share on a node, and how they ask the store.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "node/actors/durable/layout.h"
#include "node/actors/runtime/context.h"
#include "node/port/log.h"

namespace aspen::durable {

struct Setup {
  store::StoreRef store;
  DurableOptions options;
  Layout layout;
  LogSink& log;
  Application application;
};

// The store's client answers earlier, by its own timeout.
inline constexpr Duration store_timeout = std::chrono::seconds(60);
// Whether the same request may succeed soon.
[[nodiscard]] bool is_transient(Code code) noexcept;

// A read changes nothing, so its failure never leaves a request in doubt.
[[nodiscard]] inline Error read_failure(const Error& error) noexcept {
  return outcome_unknown(error.code) ? Error{Code::unavailable, error.what} : error;
}

[[nodiscard]] inline store::Get all_below(const std::string& prefix) {
  return {prefix, store::prefix_end(prefix)};
}

// As Context::ask(), but `then(Result<Reply>&&, Context<A>&)` also gets an error of the sending.
template <class A, class M, class F>
void ask_store(const actor::Context<A>& context, const Setup& setup, M request, F then) {
  using Reply = Result<typename M::Reply>;
  const Result<void> sent = context.ask(
      setup.store, std::move(request), store_timeout,
      [then](A&, Reply&& reply, actor::Context<A>& own) mutable { then(std::move(reply), own); });
  if (!sent)
    then(Reply(fail(Code::unavailable, "the store's client is busy or has stopped")), context);
}

}  // namespace aspen::durable
