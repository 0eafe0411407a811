// What becomes of messages when links break, nodes end, mailboxes are full, and too much is sent.
#include <gtest/gtest.h>

#include "node/actors/remote/node.h"
#include "tests/actors/remote/counter.h"
#include "tests/actors/remote/sim_nodes.h"

namespace aspen::remote {
namespace {

using actor::Context;

struct Delivery : testing::Test {
  SimPrograms programs{1};
  SimProgram& a = programs["a"];
  SimProgram& b = programs["b"];
  CounterRef counter;  // on b
  CounterRef there;    // the same for a

  void begin(std::size_t mailbox_capacity = 1024) {
    programs.start();
    counter = b.system().spawn<Counter>({.mailbox_capacity = mailbox_capacity}).value();
    ASSERT_TRUE(b.node().expose("counter", counter));
    const auto found = a.node().find<CounterProtocol>("counter");
    ASSERT_TRUE(found.has_value());
    there = *found;
  }
  void block() {
    programs.network.block("a", "b");
    programs.network.block("b", "a");
  }
  [[nodiscard]] std::vector<int> added() {
    return b.system().ask(counter, All{}).value_or(std::vector<int>());
  }
  [[nodiscard]] std::uint64_t reported() const {
    std::uint64_t count = 0;
    for (const UndeliveredEvent& note : a.undelivered) count += note.what.count;
    return count;
  }
};

// ---- links that break

TEST_F(Delivery, NothingIsLostOrRepeatedAndOrderIsKeptWhenLinksBreak) {
  begin();
  int sent = 0;
  for (int round = 0; round < 100; ++round) {
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(there.tell(Add{++sent}));
    programs.world.run_for(Duration(1 + round * 1'000'000));
    if (round % 3 == 0) programs.network.cut("a", "b");
  }
  programs.world.run_for(5s);
  EXPECT_GT(a.count(NodeEvent::Kind::disconnected), 10U);
  EXPECT_EQ(added(), up_to(sent));
  EXPECT_EQ(reported(), 0U);
}

TEST_F(Delivery, ANodeThatIsAwayForAWhileMissesNothing) {
  begin();
  block();
  programs.world.run_for(5s);
  ASSERT_EQ(a.count(NodeEvent::Kind::disconnected), 1U);
  for (int i = 1; i <= 100; ++i) ASSERT_TRUE(there.tell(Add{i}));
  int answer = 0;
  there.ask_from_outside(Sum{}, [&answer](Result<int>&& sum) { answer = sum.value_or(-1); });
  programs.network.open_all();
  programs.world.run_for(5s);
  EXPECT_EQ(added(), up_to(100));
  EXPECT_EQ(answer, 5050);
  EXPECT_EQ(a.count(NodeEvent::Kind::down), 0U);
}

TEST_F(Delivery, ANodeServerThatFailsLosesNothing) {
  begin();
  for (int i = 1; i <= 300; ++i) {
    ASSERT_TRUE(there.tell(Add{i}));
    if (i % 100 == 50) {
      for (const actor::ActorStats& line : a.system().snapshot()) {
        if (line.name != "remote-links") continue;
        ASSERT_TRUE(a.system().fail_actor(line.id, {Code::corrupt, "a test"}));
      }
    }
    programs.world.run_for(10ms);
  }
  programs.world.run_for(5s);
  EXPECT_EQ(added(), up_to(300));
  EXPECT_EQ(reported(), 0U);
}

// ---- nodes that are given up

TEST_F(Delivery, WhenANodeIsGivenUpEachRequestIsAnsweredAndEachMessageReported) {
  begin();
  std::vector<Code> answers;
  const auto note = [&answers](Result<int>&& sum) {
    answers.push_back(sum ? Code::ok : sum.error().code);
  };
  // On their way when the network fails, or not even that.
  programs.network.block("b", "a");
  programs.world.run_for(20ms);
  there.ask_from_outside(Sum{}, note);
  ASSERT_TRUE(there.tell(Add{1}));
  programs.world.run_for(20ms);
  programs.network.block("a", "b");
  programs.world.run_for(3s);
  there.ask_from_outside(Sum{}, note);
  ASSERT_TRUE(there.tell(Add{2}));
  ASSERT_TRUE(there.tell(Add{3}));
  EXPECT_EQ(answers, std::vector<Code>());
  programs.world.run_for(10s);
  EXPECT_EQ(answers, (std::vector<Code>{Code::connection_lost, Code::unavailable}));
  ASSERT_EQ(a.undelivered.size(), 2U);
  EXPECT_EQ(a.undelivered[0].what.message, "Add");
  EXPECT_EQ(a.undelivered[0].node, "b");
  EXPECT_EQ(reported(), 3U);
  EXPECT_EQ(there.tell(Add{4}).error().code, Code::unavailable);
  // The first message had arrived, the others never come.
  programs.network.open_all();
  programs.world.run_for(5s);
  EXPECT_EQ(added(), up_to(1));
  ASSERT_TRUE(there.tell(Add{2}));
  programs.world.run_for(1s);
  EXPECT_EQ(added(), up_to(2)) << "the actor is the same, and can be reached again";
}

TEST_F(Delivery, NothingReachesALaterActorOfANodeThatStartedAnew) {
  begin();
  int answer = 0;
  b.crash();
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(there.tell(Add{1}));
  there.ask_from_outside(Sum{}, [&answer](Result<int>&& sum) { answer = sum ? 1 : -1; });
  b.start();
  counter = b.system().spawn<Counter>().value();
  ASSERT_TRUE(b.node().expose("counter", counter));
  programs.world.run_for(1s);
  const auto next = a.node().find<CounterProtocol>("counter");
  EXPECT_EQ(answer, -1);
  EXPECT_EQ(reported(), 10U);
  EXPECT_EQ(there.tell(Add{1}).error().code, Code::not_found);
  ASSERT_TRUE(next.has_value());
  EXPECT_NE(*next, there);
  EXPECT_EQ(added(), std::vector<int>());
}

TEST_F(Delivery, WhatComesTooLateForAnActorIsAnsweredAndReported) {
  begin();
  const auto brief = b.system().spawn<Counter>({.restart = actor::Restart::transient}).value();
  ASSERT_TRUE(b.node().expose("brief", brief));
  const auto found = a.node().find<CounterProtocol>("brief");
  ASSERT_TRUE(found.has_value());
  ASSERT_TRUE(brief.tell(Quit{}));
  Code code = Code::ok;
  ASSERT_TRUE(found->tell(Add{1}));
  found->ask_from_outside(Sum{}, [&code](Result<int>&& sum) { code = sum.error().code; });
  programs.world.run_for(1s);
  EXPECT_EQ(code, Code::not_found);
  EXPECT_EQ(reported(), 1U);
}

// ---- too much

struct Pour {};
struct Pourer : actor::Actor<Pourer, Pour> {
  Pourer(CounterRef its_target, int last_number) : target(its_target), last(last_number) {}
  CounterRef target;
  int last;
  int next = 1;
  void on(Pour, Context<Pourer>& context) { pour(context); }
  void pour(Context<Pourer>& context) {
    while (next <= last) {
      const Result<void> told = target.tell(Add{next});
      if (!told) {
        EXPECT_EQ(told.error().code, Code::overloaded);
        break;
      }
      ++next;
    }
    if (next > last) return;
    const auto waits = context.wait_for_capacity(
        target, 1min, [](Pourer& self, Result<void>&& room, Context<Pourer>& own) {
          EXPECT_TRUE(room);
          self.pour(own);
        });
    EXPECT_TRUE(waits);
  }
};

// The small mailbox turns away what its node then keeps; its sender hears of it, and waits.
TEST_F(Delivery, AFullMailboxHoldsBackItsSendersAndLosesNothing) {
  begin(16);
  ASSERT_TRUE(a.system().spawn<Pourer>({}, there, 5000)->tell(Pour{}));
  programs.world.run_for(20s);
  EXPECT_EQ(added(), up_to(5000));
}

TEST_F(Delivery, BeyondTheCreditOfANodeSendersAreRefusedUntilThereIsRoom) {
  a.options.limits.waiting_bytes_max = 10'000;
  begin();
  block();
  int told = 0;
  Result<void> last;
  while (told < 10'000 && (last = there.tell(Add{told + 1}))) ++told;
  ASSERT_FALSE(last);
  EXPECT_EQ(last.error().code, Code::overloaded);
  EXPECT_LE(told, 10'000 / 25 + 1);
  programs.network.open_all();
  ASSERT_TRUE(a.system().spawn<Pourer>({}, there, 2000)->tell(Pour{}));
  programs.world.run_for(10s);
  EXPECT_EQ(added().size(), 2000U + static_cast<std::size_t>(told));
}

struct Load {
  std::string bytes;
};
struct Heard {
  using Reply = std::vector<std::size_t>;
};
struct Store : actor::Actor<Store, Load, Heard> {
  std::vector<std::size_t> heard;
  void on(Load load) { heard.push_back(load.bytes.size()); }
  std::vector<std::size_t> on(Heard) { return heard; }
};

// Over a slow network, the small message to another actor is there long before the large one is.
TEST_F(Delivery, ALargeMessageDelaysNeitherSmallOnesNorHeartbeats) {
  begin();
  const auto own_store = b.system().spawn<Store>().value();
  ASSERT_TRUE(b.node().expose("store", own_store));
  const auto store = a.node().find<actor::ProtocolOf<Store>>("store");
  ASSERT_TRUE(store.has_value());
  programs.network.slow_down("a", "b", 20ms);
  const std::size_t large = 8 * 1024 * 1024;
  ASSERT_TRUE(store->tell(Load{std::string(large, 'x')}));
  ASSERT_TRUE(store->tell(Load{"after it"}));
  ASSERT_TRUE(there.tell(Add{1}));
  const auto heard = [&] { return b.system().ask(own_store, Heard{}).value(); };
  programs.run_until([&] { return !added().empty(); }, 5s);
  EXPECT_EQ(added(), up_to(1));
  EXPECT_TRUE(heard().empty());
  programs.world.run_for(20s);
  EXPECT_EQ(heard(), (std::vector<std::size_t>{large, 8}));
  EXPECT_EQ(a.count(NodeEvent::Kind::disconnected), 0U);
  EXPECT_EQ(store->tell(Load{std::string(17 * 1024 * 1024, 'x')}).error().code,
            Code::invalid_argument);
  EXPECT_STREQ(store->tell(Load{std::string(17 * 1024 * 1024, 'x')}).error().what,
               "the message is too large (message_bytes_max is 16777216)");
}

}  // namespace
}  // namespace aspen::remote
