// Asks several actors the same thing, and goes on with what they said:
//
//   const auto gather = scatter_gather(context, stores);
//   gather.all(Read{key}, 100ms, then);         each has answered, or failed to
//   gather.quorum(2, Read{key}, 100ms, then);   two have succeeded, or never will
//   gather.any(Read{key}, 100ms, then);         the same for one
//
// `then(A& self, Gathered<Reply>&&, Context<A>&)`, noexcept, runs in the asking actor, once. What
// is answered afterwards is dropped. It never runs if the asking actor ends or restarts before.
//
// Possible errors: invalid_argument (nobody is asked, or fewer than are wanted), and that of the
// first target that could not be asked, if too few could. `then` does not run in that case, though
// some may have been asked. Otherwise such an error is that target's answer.
//
// Thread: the asking actor's. Memory: one block for all, one open request for each target.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/base/assert.h"

namespace aspen::actor {

template <class T>
struct Gathered {
  // In the order of the targets; cancelled: nobody waited for this one any more.
  std::vector<Result<T>> answers;
  std::size_t succeeded = 0;
  bool enough = false;  // as many as were wanted
};

// The runtime's: what the requests of one call share.
template <class T, class F>
struct Gathering {
  enum class Until : std::uint8_t { decided, all_answered };

  Gathering(std::size_t targets, std::size_t least, Until when, F&& function)
      : wanted(least), open(targets), until(when), then(std::move(function)) {
    static constexpr auto unheard =
        Error{Code::cancelled, "reply not awaited: the outcome was already decided"};
    found.answers.assign(targets, Result<T>(tl::unexpected<Error>(unheard)));
  }

  void hear(std::size_t target, Result<T>&& answer) {
    ASPEN_ASSERT(open > 0);
    --open;
    if (answer) ++found.succeeded;
    found.answers[target] = std::move(answer);
    found.enough = found.succeeded >= wanted;
  }
  [[nodiscard]] bool hopeless() const noexcept { return found.succeeded + open < wanted; }
  [[nodiscard]] bool complete() const noexcept {
    return open == 0 || (until == Until::decided && (found.enough || hopeless()));
  }

  const std::size_t wanted;
  std::size_t open;
  const Until until;
  F then;
  Gathered<T> found;
  bool over = false;
};

template <class A, class P>
class Asking {
 public:
  Asking(const Context<A>& context, std::span<const Ref<P>> targets) noexcept
      : context_(context), targets_(targets) {}

  template <AcceptedBy<P> M, class F>
  Result<void> all(const M& message, SaturatedDuration timeout, F then) const {
    using All = Gathering<typename M::Reply, F>;
    return ask(message, timeout,
               std::make_shared<All>(targets_.size(), targets_.size(), All::Until::all_answered,
                                     std::move(then)));
  }
  template <AcceptedBy<P> M, class F>
  Result<void> quorum(std::size_t wanted, const M& message, SaturatedDuration timeout,
                      F then) const {
    using All = Gathering<typename M::Reply, F>;
    return ask(
        message, timeout,
        std::make_shared<All>(targets_.size(), wanted, All::Until::decided, std::move(then)));
  }
  template <AcceptedBy<P> M, class F>
  Result<void> any(const M& message, SaturatedDuration timeout, F then) const {
    return quorum(1, message, timeout, std::move(then));
  }

 private:
  template <class M, class All>
  Result<void> ask(const M& message, Duration timeout, const std::shared_ptr<All>& all) const {
    if (all->wanted == 0 || all->wanted > targets_.size()) {
      return fail(Code::invalid_argument,
                  "quorum must be between 1 and the number of actors asked");
    }
    ASPEN_ASSERT(timeout >= Duration::zero());
    ASPEN_ASSERT(all->open == targets_.size());
    Result<void> refusal;
    for (std::size_t i = 0; i < targets_.size(); ++i) {
      const Result<void> sent = context_.ask(
          targets_[i], M(message), timeout,
          [all, i](A& self, Result<typename M::Reply>&& answer, Context<A>& context) noexcept {
            if (all->over) return;
            all->hear(i, std::move(answer));
            if (!all->complete()) return;
            all->over = true;
            all->then(self, std::move(all->found), context);
          });
      if (sent) continue;
      if (refusal) refusal = sent;
      all->hear(i, tl::unexpected<Error>(sent.error()));
    }
    all->over = all->complete();  // only refusals can have done that
    if (all->over) return refusal;
    return {};
  }

  const Context<A>& context_;
  const std::span<const Ref<P>> targets_;
};

template <class A, class P>
[[nodiscard]] Asking<A, P> scatter_gather(const Context<A>& context,
                                          const std::vector<Ref<P>>& targets) {
  return {context, targets};
}

}  // namespace aspen::actor
