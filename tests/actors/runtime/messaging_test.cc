// Tells: what is delivered, and to whom. guarantee_messages_test.cc has their order.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "tests/actors/runtime/counter.h"

namespace aspen::actor {
namespace {

struct Urgent {
  static constexpr Priority priority = Priority::urgent;
  int number;
};
struct Normal {
  int number;
};
struct Leave {
  static constexpr Priority priority = Priority::low;
};

class Recorder final : public Actor<Recorder, Protocol<Normal, Leave>> {
 public:
  explicit Recorder(std::vector<std::string>& log) : log_(log) {}
  void on(Normal&&, Context<Recorder>&) noexcept { log_.emplace_back("message"); }
  void on(Leave&&, Context<Recorder>& context) noexcept { context.stop(); }
  void batch_end(Context<Recorder>&) noexcept { log_.emplace_back("batch"); }

 private:
  std::vector<std::string>& log_;
};

int sum_of(SimSystem& sim, const Ref<CounterProtocol>& counter) {
  int sum = -1;
  counter.ask_from_outside(Sum{}, [&](Result<int>&& result) { sum = result.value(); });
  sim.run_until_idle();
  return sum;
}

TEST(Messaging, DeliversWhatWasToldBeforeAndAfterTheStart) {
  SimSystem sim;
  const auto counter = sim.spawn<Counter>({}, 40).value();
  EXPECT_TRUE(counter.tell(Add{1}));
  sim.run_until_idle();
  EXPECT_TRUE(counter.tell(Add{1}));
  EXPECT_EQ(sum_of(sim, counter), 42);
}

// A message of a higher priority that comes from the own worker overtakes before the next message.
TEST(Messaging, ServesAnUrgentMessageBeforeTheRestOfTheSameTurn) {
  class Self final : public Actor<Self, Protocol<Normal, Urgent>> {
   public:
    explicit Self(std::vector<int>& seen) : seen_(seen) {}
    void on(Normal&& poke, Context<Self>& context) noexcept {
      seen_.push_back(poke.number);
      EXPECT_TRUE(context.self().tell(Urgent{100 + poke.number}));
    }
    void on(Urgent&& echo, Context<Self>&) noexcept { seen_.push_back(echo.number); }

   private:
    std::vector<int>& seen_;
  };
  SimSystem sim;
  std::vector<int> seen;
  const auto self = sim.spawn<Self>({}, std::ref(seen)).value();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(self.tell(Normal{i}));
  sim.run_until_idle();
  EXPECT_EQ(seen, (std::vector<int>{0, 100, 1, 101, 2, 102}));
}

TEST(Messaging, DoesNotConsumeARefusedMessage) {
  struct Parcel {
    std::unique_ptr<int> content;
  };
  class Taker final : public Actor<Taker, Protocol<Parcel>> {
   public:
    void on(Parcel&&, Context<Taker>&) noexcept {}
  };
  SimSystem sim;
  const auto taker = sim.spawn<Taker>({.mailbox_capacity = 1}).value();
  Parcel first{std::make_unique<int>(1)};
  Parcel second{std::make_unique<int>(2)};
  EXPECT_TRUE(taker.tell(std::move(first)));
  EXPECT_EQ(first.content, nullptr);
  EXPECT_FALSE(taker.tell(std::move(second)));
  EXPECT_NE(second.content, nullptr);
}

TEST(Messaging, TellsToAStoppedActorAreNotFound) {
  SimSystem sim;
  const auto counter = sim.spawn<Counter>({.restart = Restart::temporary}).value();
  ASSERT_TRUE(counter.tell(Quit{}));
  sim.run_until_idle();
  EXPECT_EQ(counter.tell(Add{1}).error().code, Code::not_found);
  EXPECT_EQ(Ref<CounterProtocol>().tell(Add{1}).error().code, Code::not_found);
}

// The cell is used again; the old ref must not reach the new actor.
TEST(Messaging, AStaleRefNeverReachesALaterActor) {
  SimSystem sim;
  const auto first = sim.spawn<Counter>({.restart = Restart::temporary}).value();
  ASSERT_TRUE(first.tell(Quit{}));
  sim.run_until_idle();
  const auto second = sim.spawn<Counter>({}).value();
  ASSERT_EQ(first.address().endpoint, second.address().endpoint);
  EXPECT_FALSE(first == second);
  EXPECT_EQ(first.tell(Add{1}).error().code, Code::not_found);
  EXPECT_EQ(sum_of(sim, second), 0);
}

TEST(Messaging, CallsBatchEndBeforeAStop) {
  SimSystem sim;
  std::vector<std::string> log;
  const auto recorder = sim.spawn<Recorder>({.restart = Restart::temporary}, std::ref(log)).value();
  ASSERT_TRUE(recorder.tell(Normal{1}));
  ASSERT_TRUE(recorder.tell(Leave{}));
  sim.run_until_idle();
  ASSERT_FALSE(log.empty());
  EXPECT_EQ(log.back(), "batch");
}

TEST(Messaging, RemoteRefsCarryWhatTheirActorOverrides) {
  struct Remote final : RemoteActor<CounterProtocol> {
    using RemoteActor<CounterProtocol>::send;
    int sum = 0;
    Result<void> send(Add&& add) noexcept override {
      sum += add.by;
      return {};
    }
    Result<void> send(Sum&&, Responder<int>&& responder) noexcept override {
      Responder<int> taken = std::move(responder);
      taken.reply(sum);
      return {};
    }
  };
  Remote remote;
  const Ref<CounterProtocol> ref(remote);
  EXPECT_TRUE(ref.tell(Add{5}));
  std::optional<int> sum;
  ref.ask_from_outside(Sum{}, [&](Result<int>&& result) { sum = result.value(); });
  EXPECT_EQ(sum, 5);
  EXPECT_EQ(ref.tell(Quit{}).error().code, Code::unsupported);
}

}  // namespace
}  // namespace aspen::actor
