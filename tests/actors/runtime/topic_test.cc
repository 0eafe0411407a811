// Who follows an output gets everything in order, or is told how much is missing, and where.
#include "node/actors/runtime/topic.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/runtime/thread_system.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

struct Price {
  int cents;
};
struct Follow {
  Subscriber<Price> who;
};
struct Burst {
  using Reply = std::size_t;  // who follows
  int last;
};
struct Crash {};

struct Market final : Actor<Market, Follow, Burst, Crash> {
  void on(Follow follow) { EXPECT_TRUE(prices.subscribe(std::move(follow.who))); }
  std::size_t on(Burst burst, Context<Market>& context) {
    while (next <= burst.last) prices.publish(Price{next++}, context);
    return prices.subscribers();
  }
  void on(Crash, Context<Market>& context) { context.fail(Error{Code::corrupt, "a test"}); }
  Topic<Price> prices;
  int next = 1;
};

struct Reader final : Actor<Reader, Price, Missed> {
  explicit Reader(Lines& lines) : lines_(lines) {}
  void on(Price price) { lines_.push_back(std::to_string(price.cents)); }
  void on(Missed missed) {
    lines_.push_back((missed.over ? "over, missed " : "missed ") + std::to_string(missed.count));
  }
  Lines& lines_;
};

struct OutputLaw : testing::Test {
  Lines lines;
  SimSystem sim;
  RefTo<Market> market = sim.spawn<Market>().value();
  RefTo<Reader> reader =
      sim.spawn<Reader>({.restart = Restart::temporary, .mailbox_capacity = 2}, std::ref(lines))
          .value();

  void follow(SubscribeOptions options) {
    ASSERT_TRUE(market.tell(Follow{{reader, options}}));
    sim.run_until_idle();
  }
};

TEST_F(OutputLaw, WhatHasNoRoomWaitsAndComesInOrder) {
  follow({.waiting_max = 98});
  ASSERT_TRUE(sim.ask(market, Burst{100}));
  sim.run_for(1s);
  ASSERT_EQ(lines.size(), 100U);
  for (std::size_t i = 0; i < lines.size(); ++i) EXPECT_EQ(lines[i], std::to_string(i + 1));
}

TEST_F(OutputLaw, WhoeverLosesTheOldestIsToldBeforeTheNext) {
  follow({.waiting_max = 2});
  ASSERT_TRUE(sim.ask(market, Burst{9}));
  sim.run_for(1s);
  EXPECT_EQ(lines, (Lines{"1", "2", "missed 5", "8", "9"}));
}

TEST_F(OutputLaw, WhoeverLosesTheNewestIsToldBehindTheLast) {
  follow({.waiting_max = 2, .when_full = OverflowStrategy::reject_new});
  ASSERT_TRUE(sim.ask(market, Burst{9}));
  sim.run_for(1s);
  ASSERT_TRUE(sim.ask(market, Burst{10}));
  sim.run_for(1s);
  EXPECT_EQ(lines, (Lines{"1", "2", "3", "4", "missed 5", "10"}));
}

// On another node: it writes down what it is sent.
struct Abroad final : RemoteActor<Protocol<Price, Missed>> {
  using RemoteActor<Protocol<Price, Missed>>::send;
  Result<void> send(Price&& price) noexcept override {
    prices.push_back(price.cents);
    return {};
  }
  std::vector<int> prices;
};

TEST(Output, ActorsOfOtherNodesAreToldApart) {
  Abroad one;
  Abroad two;
  const Ref<Protocol<Price, Missed>> first(one);
  const Ref<Protocol<Price, Missed>> second(two);
  Topic<Price> output;
  ASSERT_TRUE(output.subscribe(first));
  ASSERT_TRUE(output.subscribe(first));
  ASSERT_TRUE(output.subscribe(second));
  EXPECT_EQ(output.subscribers(), 2U);
  output.unsubscribe(first);
  EXPECT_EQ(output.subscribers(), 1U);
}

struct Rumour {
  static constexpr Priority priority = Priority::low;
  int number;
};
struct Gossip final : Actor<Gossip, Follow, Burst> {
  explicit Gossip(Ref<Protocol<Rumour, Missed>> to) {
    EXPECT_TRUE(rumours.subscribe({to, {.waiting_max = 1}}));
  }
  void on(Follow) {}
  std::size_t on(Burst burst, Context<Gossip>& context) {
    for (int i = 1; i <= burst.last; ++i) rumours.publish(Rumour{i}, context);
    return 0;
  }
  Topic<Rumour> rumours;
};
struct Listener final : Actor<Listener, Rumour, Missed> {
  explicit Listener(Lines& lines) : lines_(lines) {}
  void on(Rumour rumour) { lines_.push_back(std::to_string(rumour.number)); }
  void on(Missed missed) { lines_.push_back("missed " + std::to_string(missed.count)); }
  Lines& lines_;
};

TEST(Output, WhatIsMissingStandsInItsPlaceAmongMessagesOfAnyPriority) {
  Lines lines;
  SimSystem sim;
  const auto listener = sim.spawn<Listener>({.mailbox_capacity = 4}, std::ref(lines)).value();
  const auto gossip = sim.spawn<Gossip>({}, listener).value();
  ASSERT_TRUE(sim.ask(gossip, Burst{9}));
  sim.run_for(1s);
  EXPECT_EQ(lines, (Lines{"1", "2", "3", "4", "missed 4", "9"}));
}

TEST_F(OutputLaw, TheEndOfTheOutputIsToldEvenWithoutRoom) {
  follow({});
  ASSERT_TRUE(sim.ask(market, Burst{2}));
  ASSERT_TRUE(market.tell(Crash{}));
  sim.run_for(1s);
  EXPECT_EQ(lines, (Lines{"1", "2", "over, missed 0"}));
  EXPECT_EQ(sim.ask(market, Burst{3}).value(), 0U);
}

TEST_F(OutputLaw, WhoHasEndedFollowsNoMore) {
  follow({});
  ASSERT_TRUE(sim.ask(market, Burst{1}));
  ASSERT_TRUE(sim.stop_actor(sim.snapshot().at(1).id));
  sim.run_for(1s);
  ASSERT_TRUE(sim.ask(market, Burst{2}));
  EXPECT_EQ(sim.ask(market, Burst{3}).value(), 0U);
}

// It follows whenever it starts.
struct Subscriber final : Actor<Subscriber, Price, Missed, Crash> {
  Subscriber(RefTo<Market> market, Lines& lines) : market_(market), lines_(lines) {}
  void pre_start(Context<Subscriber>& context) {
    EXPECT_TRUE(market_.tell(Follow{context.self()}));
  }
  void on(Price price) { lines_.push_back(std::to_string(price.cents)); }
  void on(Missed) {}
  void on(Crash, Context<Subscriber>& context) { context.fail(Error{Code::corrupt, "a test"}); }
  RefTo<Market> market_;
  Lines& lines_;
};

TEST_F(OutputLaw, WhoFollowsAgainAfterARestartHearsEverythingOnce) {
  const auto subscriber = sim.spawn<Subscriber>({}, market, std::ref(lines)).value();
  sim.run_for(1s);
  ASSERT_TRUE(sim.ask(market, Burst{1}));
  ASSERT_TRUE(subscriber.tell(Crash{}));
  sim.run_for(1s);
  EXPECT_EQ(sim.ask(market, Burst{3}).value(), 1U);
  sim.run_for(1s);
  EXPECT_EQ(lines, (Lines{"1", "2", "3"}));
}

TEST_F(OutputLaw, WhoHasEndedGivesItsPlaceToOthersThoughNothingIsSent) {
  for (std::size_t i = 0; i <= subscribers_max; ++i) {
    const auto passer = sim.spawn<Reader>({.restart = Restart::temporary}, std::ref(lines)).value();
    ASSERT_TRUE(market.tell(Follow{passer}));
    sim.run_until_idle();
    ASSERT_TRUE(sim.stop_actor(sim.snapshot().back().id));
    sim.run_until_idle();
  }
}

TEST(OutputOfThreadsLaw, AFollowerOfAnotherWorkerGetsEverything) {
  constexpr int last = 20'000;
  Lines lines;
  {
    ThreadSystem system(ThreadOptions{.system = {.workers = 2}});
    system.start();
    const auto market = system.spawn<Market>().value();
    const auto reader =
        system.spawn<Reader>({.mailbox_capacity = 64, .worker = 1}, std::ref(lines)).value();
    ASSERT_TRUE(market.tell(Follow{{reader, {.waiting_max = last}}}));
    ASSERT_TRUE(system.ask(market, Burst{last}));
    while (system.snapshot().at(1).handled < last) std::this_thread::yield();
    EXPECT_TRUE(system.stop(10s));
  }
  // What was asked to stop is told of the end of the output, too, if it lives long enough.
  if (!lines.empty() && lines.back().starts_with("over")) lines.pop_back();
  ASSERT_EQ(lines.size(), std::size_t{last});
  for (std::size_t i = 0; i < lines.size(); ++i) ASSERT_EQ(lines[i], std::to_string(i + 1));
}

}  // namespace
}  // namespace aspen::actor
