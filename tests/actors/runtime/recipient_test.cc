// A ref to whoever takes one message, whatever else it takes.
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <utility>

#include "node/actors/runtime/sim_system.h"
#include "tests/actors/runtime/counter.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

// A counter on another node, as far as its refs can tell.
struct CounterElsewhere final : RemoteActor<CounterProtocol> {
  using RemoteActor<CounterProtocol>::send;
  Result<void> send(Add&& add) noexcept override {
    sum += add.by;
    return {};
  }
  Result<void> send(Sum&&, Responder<Sum::Reply>&& to) noexcept override {
    to.reply(sum);
    return {};
  }
  Sum::Reply sum = 0;
};

struct Learn {
  using Reply = Sum::Reply;
};
// Knows of what it counts no more than this.
struct Learner final : Actor<Learner, Learn> {
  Learner(Recipient<Add> adds, Recipient<Sum> sums) : adds_(adds), sums_(sums) {}
  void on(Learn, Responder<Learn::Reply> to, Context<Learner>& context) {
    EXPECT_TRUE(adds_.tell(Add{2}));
    EXPECT_TRUE(context.ask(sums_, Sum{}, 1s,
                            [to = std::move(to)](Learner&, Result<Sum::Reply>&& sum,
                                                 Context<Learner>&) mutable { to.reply(sum); }));
  }
  Recipient<Add> adds_;
  Recipient<Sum> sums_;
};

TEST(RecipientLaw, IsToldAndAskedOneThingHereAndOnOtherNodes) {
  SimSystem sim;
  const auto counter = sim.spawn<Counter>().value();
  ASSERT_TRUE(counter.tell(Add{40}));
  EXPECT_EQ(sim.ask(sim.spawn<Learner>({}, counter, counter).value(), Learn{}).value_or(0), 42);
  CounterElsewhere elsewhere;
  const Ref<CounterProtocol> remote(elsewhere);
  EXPECT_EQ(sim.ask(sim.spawn<Learner>({}, remote, remote).value(), Learn{}).value_or(0), 2);
}

TEST(RecipientLaw, NobodyIsNotFoundAndWhoHasEndedNeither) {
  SimSystem sim;
  const Recipient<Add> nobody;
  EXPECT_FALSE(nobody);
  EXPECT_EQ(nobody.tell(Add{1}).error().code, Code::not_found);
  const auto counter = sim.spawn<Counter>().value();
  const Recipient<Add> adds = counter;
  EXPECT_TRUE(adds.tell(Add{1}));
  ASSERT_TRUE(sim.stop_and_wait(counter));
  EXPECT_EQ(adds.tell(Add{1}).error().code, Code::not_found);
}

}  // namespace
}  // namespace aspen::actor
