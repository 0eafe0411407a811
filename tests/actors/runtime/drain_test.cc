// How an actor ends for good without losing what it was sent, and who hears of what is lost.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/runtime/pool.h"
#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Drop {};
struct Stumble {};
struct Drain {};
struct Retreat {};

// Writes down how many drops it had when it ended.
struct Bucket final : Actor<Bucket, Drop, Stumble, Drain, Retreat> {
  explicit Bucket(Diary& diary) : diary_(diary) {}
  void on(Drop) { ++drops_; }
  void on(Stumble, Context<Bucket>& context) { context.fail(Error{Code::corrupt, "a test"}); }
  void on(Drain, Context<Bucket>& context) { context.drain(); }
  void on(Retreat, Context<Bucket>& context) { context.stop(); }
  void post_stop(Context<Bucket>&) { diary_.add(std::to_string(drops_)); }
  Diary& diary_;
  int drops_ = 0;
};

struct Pour {};
struct Poured {
  using Reply = int;
};
// Goes on until the bucket takes nothing any more, and then tells how much that one took.
struct Can final : Actor<Can, Pour, Poured> {
  explicit Can(RefTo<Bucket> bucket) : bucket_(bucket) {}
  void pre_start(Context<Can>& context) { EXPECT_TRUE(context.self().tell(Pour{})); }
  void on(Pour, Context<Can>& context) {
    for (int i = 0; i < 10; ++i) {
      const Result<void> told = bucket_.tell(Drop{});
      if (told) ++poured_;
      open_ = told || told.error().code == Code::overloaded;
    }
    if (open_) {
      EXPECT_TRUE(context.self().tell(Pour{}));
    }
    if (!open_ && asked_) asked_->reply(poured_);
  }
  void on(Poured, Responder<int> to, Context<Can>&) {
    if (!open_) return to.reply(poured_);
    asked_ = std::move(to);
  }
  RefTo<Bucket> bucket_;
  std::optional<Responder<int>> asked_;
  bool open_ = true;
  int poured_ = 0;
};

TEST(DrainLaw, WhatWasTakenIsHandledAndNothingSlipsInBehind) {
  on_both([](System& system, Diary& diary) {
    const auto bucket = system.spawn<Bucket>({.name = "bucket"}, std::ref(diary)).value();
    std::vector<RefTo<Can>> cans;
    for (int i = 0; i < 3; ++i) {
      cans.push_back(system.spawn<Can>({.worker = next_worker}, bucket).value());
    }
    ASSERT_TRUE(system.drain_and_wait(bucket));
    EXPECT_FALSE(system.registry().find<ProtocolOf<Bucket>>("bucket"));
    int poured = 0;
    for (const auto& can : cans) poured += system.ask(can, Poured{}).value();
    EXPECT_EQ(diary.take(), (Words{std::to_string(poured)}));
  });
}

TEST(DrainLaw, AFailureOnTheWayLosesTheMessageInHandlingAlone) {
  on_both([](System& system, Diary& diary) {
    const auto bucket = system.spawn<Bucket>({}, std::ref(diary)).value();
    ASSERT_TRUE(bucket.tell(Drain{}));
    // Those that come after the drain may be refused: all are told at once, or none are.
    const bool taken = bucket.tell(Stumble{}) && bucket.tell(Drop{}) && bucket.tell(Drop{});
    ASSERT_TRUE(system.drain_and_wait(bucket));
    const Words ends = diary.take();
    if (taken) {
      EXPECT_EQ(ends, (Words{"0", "2"}));
    }
    EXPECT_EQ(bucket.tell(Drop{}).error().code, Code::not_found);
  });
}

// ---- what is more than its mailbox

struct Fetch {
  using Reply = int;
};
struct Depot final : Actor<Depot, Fetch, Drop> {
  explicit Depot(Diary& diary) : diary_(diary) {}
  int on(Fetch) { return 7; }
  void on(Drop) { diary_.add("a drop for the child"); }
  Diary& diary_;
};
struct Clerk final : Actor<Clerk, Fetch> {
  explicit Clerk(Diary& diary) : diary_(diary) {}
  void pre_start(Context<Clerk>& context) { depot_ = context.spawn<Depot>({}, std::ref(diary_)); }
  void on(Fetch, Responder<int> to, Context<Clerk>& context) {
    EXPECT_TRUE(context.ask(depot_, Fetch{}, 10s,
                            [to = std::move(to)](Clerk& self, Result<int>&& got, auto&) mutable {
                              // Only then is its child to drain.
                              EXPECT_TRUE(self.depot_.tell(Drop{}));
                              to.reply(std::move(got));
                            }));
    context.drain();
  }
  void post_stop(Context<Clerk>&) { diary_.add("the clerk ends"); }
  Diary& diary_;
  RefTo<Depot> depot_;
};

TEST(DrainLaw, ItAwaitsItsAnswersAndThenItsChildrenDrain) {
  on_both([](System& system, Diary& diary) {
    const auto clerk = system.spawn<Clerk>({}, std::ref(diary)).value();
    EXPECT_EQ(system.ask(clerk, Fetch{}).value_or(0), 7);
    ASSERT_TRUE(system.drain_and_wait(clerk));
    EXPECT_EQ(diary.take(), (Words{"a drop for the child", "the clerk ends"}));
  });
}

struct Worker7 final : Actor<Worker7, Fetch> {
  int on(Fetch) { return 7; }
};

TEST(DrainLaw, APoolAnswersTheJobsThatItHasAndTakesNoMore) {
  on_both([](System& system, Diary& diary) {
    const PoolOptions paced{.workers = 2, .rate_limit = 1000};
    const auto pool =
        system.spawn<Pool<Worker7>>({}, paced, [] { return std::make_unique<Worker7>(); }).value();
    const auto jobs = jobs_of<ProtocolOf<Worker7>>(pool);
    for (int i = 0; i < 10; ++i) {
      jobs.ask_from_outside(Fetch{}, [&diary](Result<int>&& got) noexcept {
        diary.add(std::to_string(got.value_or(0)));
      });
    }
    ASSERT_TRUE(system.drain_and_wait(pool));
    EXPECT_EQ(diary.take(), Words(10, "7"));
    EXPECT_EQ(system.ask(jobs, Fetch{}).error().code, Code::not_found);
  });
}

struct Endless final : Actor<Endless, Drop> {
  void on(Drop) {}
  [[nodiscard]] bool unfinished() const { return true; }
};

TEST(DrainLaw, OneThatNeverFinishesIsStoppedNevertheless) {
  on_both([](System& system, Diary&) {
    const auto endless = system.spawn<Endless>({.name = "endless"}).value();
    EXPECT_EQ(system.drain_and_wait(endless, 10ms).error().code, Code::timed_out);
    EXPECT_TRUE(system.registry().find<ProtocolOf<Endless>>("endless"));
    EXPECT_TRUE(system.stop_and_wait(endless));
    EXPECT_FALSE(system.registry().find<ProtocolOf<Endless>>("endless"));
    EXPECT_TRUE(system.stop_and_wait(endless)) << "who has ended is not waited for";
  });
}

// ---- what is lost

TEST(UnhandledLaw, EachMessageThatNobodyWillHandleIsReported) {
  std::mutex mutex;
  std::map<std::string, std::uint64_t> lost;
  const auto note = [&](const UnhandledEvent& unhandled) {
    const std::lock_guard<std::mutex> lock(mutex);
    lost[unhandled.name + " " + std::string(unhandled.message)] += unhandled.count;
  };
  const auto law = [&](System& system, Diary& diary) {
    const auto bucket =
        system.spawn<Bucket>({.name = "bucket", .restart = Restart::temporary}, std::ref(diary))
            .value();
    ASSERT_TRUE(bucket.tell(Retreat{}));
    std::uint64_t taken = 0;
    for (int i = 0; i < 3; ++i) taken += bucket.tell(Drop{}) ? 1 : 0;
    ASSERT_TRUE(system.await_end(bucket));
    const std::string kept = diary.take().at(0);
    const std::lock_guard<std::mutex> lock(mutex);
    std::uint64_t reported = 0;
    for (const auto& [what, count] : std::exchange(lost, {})) {
      EXPECT_TRUE(what.ends_with("Drop")) << what;
      reported += count;
    }
    EXPECT_EQ(reported + std::stoull(kept), taken);
  };
  {
    Diary diary;
    SimSystem sim({.on_unhandled = note});
    law(sim, diary);
  }
  Diary diary;
  ThreadSystem threads(ThreadOptions{.system = {.workers = 2, .on_unhandled = note}});
  threads.start();
  law(threads, diary);
}

}  // namespace
}  // namespace aspen::actor
