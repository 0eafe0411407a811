// Mistakes that a program can make, which give errors: blocking in a handler, and using refs and
// responders after their System.
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>

#include "tests/actors/runtime/counter.h"
#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

struct BlockOn {
  using Reply = int;
  RefTo<Counter> counter;
};
struct BlockOnChild {
  using Reply = int;
};
struct BlockUntilEnd {
  using Reply = void;
  RefTo<Counter> counter;
};
struct BlockingAsker : Actor<BlockingAsker, BlockOn, BlockOnChild, BlockUntilEnd> {
  explicit BlockingAsker(System& own) : system(own) {}
  Result<int> on(BlockOn request) { return system.ask(request.counter, Sum{}); }
  Result<int> on(BlockOnChild, Context<BlockingAsker>& context) {
    return system.ask(context.spawn<Counter>(), Sum{});
  }
  Result<void> on(BlockUntilEnd request) { return system.stop_and_wait(request.counter); }
  System& system;
};

TEST(Misuse, BlockingInAHandlerIsAnError) {
  on_both([](System& system, Diary&) {
    const auto counter = system.spawn<Counter>({}, 42).value();
    const auto asker = system.spawn<BlockingAsker>({}, std::ref(system)).value();
    const Result<int> asked = system.ask(asker, BlockOn{counter});
    ASSERT_FALSE(asked);
    EXPECT_EQ(asked.error().code, Code::unsupported);
    EXPECT_NE(std::string(asked.error().what).find("context.ask()"), std::string::npos);
    EXPECT_EQ(system.ask(asker, BlockUntilEnd{counter}).error().code, Code::unsupported);
    EXPECT_EQ(system.ask(counter, Sum{}), 42) << "it was not stopped";
  });
}

TEST(Misuse, AnActorWithItsOwnThreadMayBlockUnlessThatDeadlocks) {
  ThreadSystem system;
  const auto counter = system.spawn<Counter>({}, 42).value();
  const auto asker = system.spawn<BlockingAsker>({.worker = own_thread}, std::ref(system)).value();
  EXPECT_EQ(system.ask(asker, BlockOn{counter}), 42);
  EXPECT_EQ(system.ask(asker, BlockOnChild{}).error().code, Code::unsupported);
  EXPECT_TRUE(system.ask(asker, BlockUntilEnd{counter}));
}

RefTo<Counter> ref_of_destroyed_system() {
  ThreadSystem system;
  return system.spawn<Counter>().value();
}

TEST(Misuse, ARefThatOutlivesItsSystemReachesNoActor) {
  const RefTo<Counter> stale = ref_of_destroyed_system();
  EXPECT_EQ(stale.tell(Add{1}).error().code, Code::not_found);
  ThreadSystem later;
  const auto counter = later.spawn<Counter>().value();
  ASSERT_EQ(counter.target(), stale.target()) << "the memory is reused";
  EXPECT_EQ(stale.tell(Add{1}).error().code, Code::not_found);
  EXPECT_EQ(later.ask(stale, Sum{}).error().code, Code::not_found);
  EXPECT_TRUE(later.await_end(stale));
  EXPECT_EQ(later.ask(counter, Sum{}), 0);
}

TEST(Misuse, AStaleRefDoesNotDisturbLaterSystems) {
  const RefTo<Counter> stale = ref_of_destroyed_system();
  std::atomic<bool> done{false};
  std::thread sender([&] {
    while (!done.load()) ASSERT_FALSE(stale.tell(Add{1}));
  });
  for (int i = 0; i < 100; ++i) {
    SimSystem later(SystemOptions{});
    EXPECT_EQ(later.ask(later.spawn<Counter>().value(), Sum{}), 0);
  }
  done.store(true);
  sender.join();
}

struct ResponderLeaker : Actor<ResponderLeaker, Sum> {
  explicit ResponderLeaker(Responder<int>& outside) : kept(outside) {}
  void pre_start(Context<ResponderLeaker>& context) {
    EXPECT_TRUE(context.ask(context.self(), Sum{}, std::chrono::hours(1),
                            [](ResponderLeaker&, Result<int>&&, auto&) { ADD_FAILURE(); }));
  }
  void on(Sum, Responder<int> responder, Context<ResponderLeaker>&) { kept = std::move(responder); }
  Responder<int>& kept;
};

TEST(Misuse, AReplyToAnActorOfADestroyedSystemIsDropped) {
  Responder<int> kept;
  {
    SimSystem system(SystemOptions{});
    ASSERT_TRUE(system.spawn<ResponderLeaker>({}, std::ref(kept)));
    system.run_for(std::chrono::seconds(1));
  }
  ASSERT_TRUE(kept);
  kept.reply(1);
  SimSystem later(SystemOptions{});
  EXPECT_EQ(later.ask(later.spawn<Counter>({}, 7).value(), Sum{}), 7);
}

struct DrainedTotal : Actor<DrainedTotal, Add> {
  explicit DrainedTotal(int& outside) : total(outside) {}
  void on(Add add) { total += add.by; }
  int& total;
};

TEST(DrainOnStop, AChildHandlesItsMailboxWhenTheSystemStops) {
  int drained = 0;
  int stopped = 0;
  SimSystem system(SystemOptions{});
  const auto plain = system.spawn<DrainedTotal>({}, std::ref(stopped)).value();
  system.run_for(std::chrono::seconds(1));
  SimSystem other(SystemOptions{});
  const auto draining =
      other.spawn<DrainedTotal>({.drain_on_stop = true}, std::ref(drained)).value();
  other.run_for(std::chrono::seconds(1));
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(plain.tell(Add{1}) && draining.tell(Add{1}));
  for (SimSystem* const each : {&system, &other}) {
    each->stop();
    each->run_for(std::chrono::seconds(1));
    EXPECT_TRUE(each->stopped());
  }
  EXPECT_LT(stopped, 1000);
  EXPECT_EQ(drained, 1000);
}

}  // namespace
}  // namespace aspen::actor
