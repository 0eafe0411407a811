// What docs/actors/guarantees.md guarantees of the start and the end of an actor.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/actors/runtime/counter.h"
#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Say {
  std::string word;
};
struct Trip {};
struct Depart {};
struct Ready {
  static constexpr Priority priority = Priority::low;  // behind all that was told
  using Reply = void;
};

struct Leaf final : Actor<Leaf, Ready> {
  Leaf(std::string name, Diary& diary) : name_(std::move(name)), diary_(diary) {}
  void pre_start(Context<Leaf>&) { diary_.add(name_ + " starts"); }
  void post_stop(Context<Leaf>&) { diary_.add(name_ + " stops"); }
  void on(Ready) {}
  std::string name_;
  Diary& diary_;
};

struct Trunk final : Actor<Trunk, Say, Trip, Depart, Ready> {
  explicit Trunk(Diary& diary) : diary_(diary) { diary_.add("made"); }
  ~Trunk() { diary_.add("destroyed"); }
  void pre_start(Context<Trunk>& context) {
    diary_.add("pre_start");
    for (const char* name : {"a", "b"}) {
      leaves_.push_back(context.spawn<Leaf>({.worker = next_worker}, name, std::ref(diary_)));
    }
  }
  void post_start(Context<Trunk>&) { diary_.add("post_start"); }
  void post_stop(Context<Trunk>&) { diary_.add("post_stop"); }
  void on(const Say& say) { diary_.add(say.word); }
  void on(Trip, Context<Trunk>& context) { context.fail(Error{Code::corrupt, "a test"}); }
  void on(Depart, Context<Trunk>& context) { context.stop(); }
  // Once both leaves have answered.
  void on(Ready, Responder<void> to, Context<Trunk>& context) {
    const auto asked =
        context.ask(leaves_[0], Ready{}, 10s,
                    [to = std::move(to)](Trunk& self, Result<void>&&, Context<Trunk>& own) mutable {
                      const auto next = own.ask(
                          self.leaves_[1], Ready{}, 10s,
                          [to = std::move(to)](Trunk&, Result<void>&& ready, auto&) mutable {
                            to.reply(std::move(ready));
                          });
                      EXPECT_TRUE(next);
                    });
    EXPECT_TRUE(asked);
  }
  Diary& diary_;
  std::vector<RefTo<Leaf>> leaves_;
};

Words without_leaves(Words words) {
  std::erase_if(words, [](const std::string& word) { return word.ends_with(" starts"); });
  return words;
}

TEST(GuaranteeLaw, HooksComeInOrderAndChildrenEndFirstInReverse) {
  on_both([](System& system, Diary& diary) {
    const auto branch =
        system.spawn<Trunk>({.name = "branch", .restart = Restart::transient}, std::ref(diary));
    ASSERT_TRUE(branch->tell(Say{"told at once"}));
    ASSERT_TRUE(system.ask(*branch, Ready{}));
    EXPECT_EQ(without_leaves(diary.take()),
              (Words{"made", "pre_start", "post_start", "told at once"}));
    ASSERT_TRUE(branch->tell(Trip{}));
    ASSERT_TRUE(system.ask(*branch, Ready{}));
    const Words end = {"b stops", "a stops", "post_stop", "destroyed"};
    Words restart = end;
    restart.insert(restart.end(), {"made", "pre_start", "post_start"});
    EXPECT_EQ(without_leaves(diary.take()), restart);
    const auto other = system.spawn<Leaf>({}, "other", std::ref(diary)).value();
    ASSERT_TRUE(branch->tell(Depart{}));
    // Its name is free only when all of that is over.
    while (system.registry().find<ProtocolOf<Trunk>>("branch")) {
      ASSERT_TRUE(system.ask(other, Ready{}));
    }
    EXPECT_EQ(without_leaves(diary.take()), end);
  });
}

// The first three of its instances do not start, each for another reason.
struct Novice final : Actor<Novice, Ready> {
  Novice(Diary& diary, const std::shared_ptr<int>& instances)
      : diary_(diary), number_(++*instances) {
    diary_.add("made");
    if (number_ == 1) throw_one();
  }
  Result<void> pre_start(Context<Novice>&) {
    diary_.add("pre_start");
    if (number_ == 2) return fail(Code::no_space, "a test");
    if (number_ == 3) throw_one();
    return {};
  }
  void post_start(Context<Novice>&) { diary_.add("post_start"); }
  void post_stop(Context<Novice>&) { diary_.add("post_stop"); }
  void on(Ready) {}
  static void throw_one() { static_cast<void>(std::vector<int>().at(0)); }
  Diary& diary_;
  int number_;
};

TEST(GuaranteeLaw, AFailedStartIsAFailureWithoutPostStop) {
  on_both([](System& system, Diary& diary) {
    const auto novice = system.spawn<Novice>({.backoff_min = 1ms, .backoff_max = 1ms},
                                             std::ref(diary), std::make_shared<int>());
    ASSERT_TRUE(system.ask(*novice, Ready{}));
    EXPECT_EQ(diary.take(), (Words{"made", "made", "pre_start", "made", "pre_start", "made",
                                   "pre_start", "post_start"}));
  });
}

TEST(GuaranteeLaw, ANameIsFreeOnlyAfterItsOwnerHasEnded) {
  on_both([](System& system, Diary& diary) {
    const auto spawn = [&] {
      return system.spawn<Trunk>({.name = "branch", .restart = Restart::transient},
                                 std::ref(diary));
    };
    const auto first = spawn();
    ASSERT_TRUE(system.ask(*first, Ready{}));
    const auto other = system.spawn<Leaf>({}, "other", std::ref(diary)).value();
    diary.take();
    ASSERT_TRUE(first->tell(Depart{}));
    auto second = spawn();
    for (; !second; second = spawn()) {
      ASSERT_EQ(second.error().code, Code::already_exists);
      ASSERT_TRUE(system.ask(other, Ready{}));
    }
    ASSERT_TRUE(system.ask(*second, Ready{}));
    EXPECT_EQ(without_leaves(diary.take()), (Words{"b stops", "a stops", "post_stop", "destroyed",
                                                   "made", "pre_start", "post_start"}));
  });
}

TEST(GuaranteeLaw, AStopThatIsOrderedBeforeTheStartCounts) {
  on_both([](System& system, Diary&) {
    const auto counter = system.spawn<Counter>({.restart = Restart::temporary}).value();
    ASSERT_TRUE(system.stop_actor(system.snapshot().at(0).id));
    const auto other = system.spawn<Counter>().value();
    for (int i = 0; i < 100; ++i) ASSERT_TRUE(system.ask(other, Sum{}));  // time passes
    EXPECT_FALSE(counter.tell(Add{1})) << "it is still there";
  });
}

struct Mourn {
  using Reply = void;
  RefTo<Counter> whom;
};
struct Loss {};
struct Losses {
  using Reply = int;
};
struct Mourner final : Actor<Mourner, Mourn, Loss, Losses> {
  Result<void> on(Mourn mourn, Context<Mourner>& context) {
    return context.watch(mourn.whom, Loss{});
  }
  void on(Loss) { ++losses_; }
  int on(Losses) { return losses_; }
  int losses_ = 0;
};

TEST(GuaranteeLaw, WhoWatchesIsToldOnceAndNotOfRestarts) {
  on_both([](System& system, Diary&) {
    const auto counter = system.spawn<Counter>({.restart = Restart::transient}).value();
    const auto mourner = system.spawn<Mourner>({.worker = 1}).value();
    const auto losses = [&] { return system.ask(mourner, Losses{}).value_or(-1); };
    ASSERT_TRUE(system.ask(mourner, Mourn{counter}));
    ASSERT_TRUE(counter.tell(Fail{}));
    ASSERT_TRUE(system.ask(counter, Sum{}));
    EXPECT_EQ(losses(), 0);
    ASSERT_TRUE(counter.tell(Quit{}));
    while (losses() == 0) {
    }
    EXPECT_EQ(losses(), 1);
  });
}

}  // namespace
}  // namespace aspen::actor
