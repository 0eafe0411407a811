// What docs/actors/guarantees.md guarantees when an actor fails, or stops and is started again.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "tests/actors/runtime/counter.h"
#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

TEST(GuaranteeLaw, AFailureLosesTheMessageInHandlingAlone) {
  on_both([](System& system, Diary&) {
    const auto counter = system.spawn<Counter>().value();
    ASSERT_TRUE(counter.tell(Add{1}));
    ASSERT_TRUE(counter.tell(Fail{}));
    for (const int waits : {10, 100}) ASSERT_TRUE(counter.tell(Add{waits}));
    EXPECT_EQ(system.ask(counter, Sum{}).value_or(-1), 110);
    EXPECT_EQ(system.snapshot().at(0).restarts, 1U);
  });
}

// Whatever the moment in which it is told or looked for.
template <class End>
void expect_that_all_stays(System& system) {
  const auto counter = system.spawn<Counter>({.name = "counter"}).value();
  const auto other = system.spawn<Counter>({.worker = 1}).value();
  ASSERT_TRUE(counter.tell(End{}));
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(counter.tell(Add{1}));
    ASSERT_EQ(system.registry().find<CounterProtocol>("counter").value_or(RefTo<Counter>()),
              counter);
    ASSERT_TRUE(system.ask(other, Sum{}));  // time passes
  }
  EXPECT_EQ(system.ask(counter, Sum{}).value_or(-1), 10);
  EXPECT_EQ(system.snapshot().at(0).restarts, 1U);
}

TEST(GuaranteeLaw, ARestartKeepsRefNameAndMailbox) {
  on_both([](System& system, Diary&) { expect_that_all_stays<Fail>(system); });
}

TEST(GuaranteeLaw, APermanentActorThatHasStoppedKeepsRefNameAndMailbox) {
  on_both([](System& system, Diary&) { expect_that_all_stays<Quit>(system); });
}

struct Entrust {
  using Reply = int;
  int instance;
};
struct GiveBack {
  using Reply = void;
};

struct Confidant final : Actor<Confidant, Entrust, GiveBack> {
  void on(Entrust what, Responder<int> to, Context<Confidant>&) {
    kept_.emplace_back(what.instance, std::move(to));
  }
  void on(GiveBack) {
    for (auto& [instance, to] : std::exchange(kept_, {})) to.reply(instance);
  }
  std::vector<std::pair<int, Responder<int>>> kept_;
};

struct Beat {
  int instance;
};
struct Lived {
  using Reply = void;
};
struct GotBack {
  static constexpr Priority priority = Priority::low;  // behind answers that are there
  using Reply = int;
};

// Each instance has a timer and an open request, and lets nobody in before a few beats of its own.
struct Mortal final : Actor<Mortal, Beat, Lived, GotBack, Fail> {
  Mortal(RefTo<Confidant> confidant, const std::shared_ptr<int>& instances)
      : confidant_(confidant), number_(++*instances) {}
  void pre_start(Context<Mortal>& context) {
    timer_ = context.every(1ms, Beat{number_});
    EXPECT_TRUE(context.ask(confidant_, Entrust{number_}, 1min,
                            [](Mortal& self, Result<int>&& instance, Context<Mortal>&) {
                              EXPECT_EQ(instance.value_or(0), self.number_);
                              ++self.got_back_;
                            }));
  }
  void on(Beat beat) {
    EXPECT_EQ(beat.instance, number_);
    if (++beats_ == 5 && waits_) waits_.reply();
  }
  void on(Lived, Responder<void> to, Context<Mortal>&) {
    if (beats_ >= 5) return to.reply();
    waits_ = std::move(to);
  }
  int on(GotBack) { return got_back_; }
  void on(Fail, Context<Mortal>& context) { context.fail(Error{Code::corrupt, "a test"}); }
  RefTo<Confidant> confidant_;
  int number_;
  TimerHandle timer_;
  int beats_ = 0;
  int got_back_ = 0;
  Responder<void> waits_;
};

TEST(GuaranteeLaw, TimersAndOpenRequestsEndWithTheirInstance) {
  on_both([](System& system, Diary&) {
    const auto confidant = system.spawn<Confidant>({.worker = 1}).value();
    const auto mortal = system.spawn<Mortal>({.backoff_min = 1ms, .backoff_max = 1ms}, confidant,
                                             std::make_shared<int>());
    ASSERT_TRUE(system.ask(*mortal, Lived{}));
    ASSERT_TRUE(mortal->tell(Fail{}));
    ASSERT_TRUE(system.ask(*mortal, Lived{}));
    ASSERT_TRUE(system.ask(confidant, GiveBack{}));
    EXPECT_EQ(system.ask(*mortal, GotBack{}).value_or(-1), 1);
    EXPECT_EQ(system.snapshot().at(1).late_answers, 1U);
  });
}

}  // namespace
}  // namespace aspen::actor
