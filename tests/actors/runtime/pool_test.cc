// A pool: who works on what, who waits, who is refused, and that every request is answered.
#include "node/actors/runtime/pool.h"

#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/runtime/thread_system.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;
using Strings = std::vector<std::string>;

// ---- which worker takes which job

class Ticket final : public PoolJob {
 public:
  Ticket(Strings& log, std::string text, std::optional<std::uint64_t> job_key, Priority urgency)
      : PoolJob(urgency, job_key), name(std::move(text)), log_(log) {}
  void refuse(const Error&) noexcept override { log_.push_back("refused " + name); }
  const std::string name;

 private:
  Strings& log_;
};

struct PoolDispatchLaw : testing::Test {
  Strings log;
  std::optional<PoolDispatch> pool;
  std::vector<std::pair<std::size_t, std::optional<std::uint64_t>>> working;  // in their order

  void add(const std::string& name, std::optional<std::uint64_t> key = {},
           Priority priority = Priority::normal) {
    pool->add(std::make_unique<Ticket>(log, name, key, priority), now);
    assign();
  }
  void assign() {
    while (auto next = pool->next()) {
      const auto& ticket = static_cast<const Ticket&>(*next->job);
      log.push_back(ticket.name + " to " + std::to_string(next->worker));
      working.emplace_back(next->worker, ticket.key);
    }
  }
  // The first that still works has finished.
  void finish() {
    const auto [worker, key] = working.front();
    working.erase(working.begin());
    pool->done(worker, key);
    assign();
  }
  Strings take() { return std::exchange(log, {}); }
  Instant now{1};
};

TEST_F(PoolDispatchLaw, WhoeverIsFreeTakesTheMostUrgentThatWaitedLongest) {
  pool.emplace(PoolOptions{.workers = 2});
  for (const char* name : {"a", "b", "c", "d"}) add(name);
  add("e", {}, Priority::urgent);
  EXPECT_EQ(take(), (Strings{"a to 0", "b to 1"}));
  for (int i = 0; i < 3; ++i) finish();
  EXPECT_EQ(take(), (Strings{"e to 0", "c to 1", "d to 0"}));
  EXPECT_EQ(pool->stats().done, 3U);
  EXPECT_EQ(pool->stats().waiting, 0U);
}

TEST_F(PoolDispatchLaw, AKeyBelongsToOneWorker) {
  pool.emplace(PoolOptions{.workers = 2, .routing = Routing::by_key});
  add("a", 2);
  add("b", 4);
  add("c", 3);
  EXPECT_EQ(take(), (Strings{"a to 0", "c to 1"})) << "b waits though another worker was free";
  finish();
  EXPECT_EQ(take(), (Strings{"b to 0"}));
}

TEST_F(PoolDispatchLaw, AStickyKeyStaysWhereItIsAndMovesWhenItIsDone) {
  pool.emplace(PoolOptions{.workers = 2, .routing = Routing::sticky});
  add("a", 7);
  add("b", 8);
  add("c", 7);
  add("d", 9);
  EXPECT_EQ(take(), (Strings{"a to 0", "b to 1"}));
  finish();  // a
  EXPECT_EQ(take(), (Strings{"c to 0"}));
  finish();  // b
  EXPECT_EQ(take(), (Strings{"d to 1"}));
  finish();  // c
  finish();  // d
  add("e", 9);
  EXPECT_EQ(take(), (Strings{"e to 0"}));
}

TEST_F(PoolDispatchLaw, JobsOfAStickyKeyKeepTheirOrder) {
  pool.emplace(PoolOptions{.workers = 2, .routing = Routing::sticky});
  add("a", 1);
  add("b", 2);
  add("c", 3);
  add("d", 3);
  finish();  // a, and c begins
  add("e", 3);
  for (int i = 0; i < 3; ++i) finish();
  EXPECT_EQ(take(), (Strings{"a to 0", "b to 1", "c to 0", "d to 0", "e to 0"}));
}

TEST_F(PoolDispatchLaw, OneAfterTheOtherWhetherTheyAreBusyOrNot) {
  pool.emplace(PoolOptions{.workers = 3, .routing = Routing::round_robin, .jobs_per_worker = 2});
  for (const char* name : {"a", "b", "c", "d"}) add(name);
  EXPECT_EQ(take(), (Strings{"a to 0", "b to 1", "c to 2", "d to 0"}));
}

TEST_F(PoolDispatchLaw, WhoFindsNoRoomIsRefusedOrTakesThatOfTheOldest) {
  pool.emplace(PoolOptions{.workers = 1, .waiting_max = 1});
  for (const char* name : {"a", "b", "c"}) add(name);
  EXPECT_EQ(take(), (Strings{"a to 0", "refused c"}));
  working.clear();
  pool.emplace(
      PoolOptions{.workers = 1, .waiting_max = 1, .when_full = OverflowStrategy::drop_oldest});
  for (const char* name : {"a", "b", "c"}) add(name);
  add("d", {}, Priority::low);
  EXPECT_EQ(take(), (Strings{"a to 0", "refused b", "refused d"}));
  EXPECT_EQ(pool->stats().refused, 2U);
}

TEST_F(PoolDispatchLaw, NobodyWaitsLongerThanIsAllowed) {
  pool.emplace(PoolOptions{.workers = 1, .waiting_time_max = 10s});
  add("a");
  EXPECT_EQ(pool->due(), Instant::never());
  add("b");
  now = now + 5s;
  add("c");
  EXPECT_EQ(pool->due(), Instant{1} + 10s);
  now = now + 5s;
  pool->expire(now);
  EXPECT_EQ(take(), (Strings{"a to 0", "refused b"}));
  finish();
  EXPECT_EQ(take(), (Strings{"c to 0"}));
}

TEST_F(PoolDispatchLaw, WhatWaitsForAWorkerThatGoesIsDoneByOthers) {
  pool.emplace(PoolOptions{.workers = 3, .routing = Routing::by_key});
  add("a", 2);
  add("b", 5);
  EXPECT_EQ(take(), (Strings{"a to 2"}));
  pool->resize(2);
  assign();
  EXPECT_EQ(take(), (Strings{"b to 1"}));
  EXPECT_FALSE(pool->idle(2));
  finish();
  EXPECT_TRUE(pool->idle(2));
}

// ---- as actors

struct Greet {
  using Reply = std::string;
  std::string name;
};
struct Break {
  using Reply = void;
};
struct SayInstead {
  std::string word;
};
using GreeterProtocol = Protocol<Greet, Break, SayInstead>;

class Greeter final : public Actor<Greeter, GreeterProtocol> {
 public:
  void on(Greet&& greet, Responder<std::string>&& to, Context<Greeter>&) noexcept {
    to.reply(word_ + " " + greet.name);
  }
  void on(Break&&, Responder<void>&&, Context<Greeter>& context) noexcept {
    context.fail(Error{Code::corrupt, "asked to fail"});
  }
  void on(SayInstead&& other, Context<Greeter>&) noexcept { word_ = std::move(other.word); }

 private:
  std::string word_ = "hello";
};

struct PoolLaw : testing::Test {
  SimSystem sim;
  Ref<PoolProtocol<GreeterProtocol>> pool =
      sim.spawn<Pool<Greeter>>({.name = "greeters"}, PoolOptions{.workers = 3},
                               [] { return std::make_unique<Greeter>(); })
          .value();
  Ref<GreeterProtocol> greeter = jobs_of<GreeterProtocol>(pool);

  std::size_t workers() { return sim.snapshot().size() - 1; }
  template <class M>
  auto ask(M message) {
    std::optional<Result<typename M::Reply>> heard;
    pool.ask_from_outside(std::move(message), [&heard](auto&& answer) { heard = answer; });
    sim.run_for(1s);
    return heard.value();
  }
};

TEST_F(PoolLaw, AnswersAsOneOfItsWorkersWould) {
  Strings heard;
  for (const char* name : {"ann", "bob", "cid", "dan"}) {
    greeter.ask_from_outside(
        Greet{name}, [&](Result<std::string>&& answer) { heard.push_back(answer.value_or("?")); });
  }
  sim.run_until_idle();
  std::ranges::sort(heard);
  EXPECT_EQ(heard, (Strings{"hello ann", "hello bob", "hello cid", "hello dan"}));
  EXPECT_EQ(ask(GetPoolStats{}).value().done, 4U);
}

TEST_F(PoolLaw, WhatHasNoAnswerGoesToEveryWorker) {
  ASSERT_TRUE(greeter.tell(SayInstead{"bye"}));
  for (int i = 0; i < 6; ++i) EXPECT_EQ(ask(Greet{"ann"}).value(), "bye ann");
}

TEST_F(PoolLaw, WhoeverWaitsForAWorkerThatFailsIsToldAndTheOthersAreServed) {
  EXPECT_TRUE(outcome_unknown(ask(Break{}).error().code));
  for (int i = 0; i < 6; ++i) EXPECT_TRUE(ask(Greet{"ann"}).has_value());
  EXPECT_EQ(workers(), 3U);
}

TEST_F(PoolLaw, AWorkerIsRestartedWhateverItsOptionsSay) {
  pool = sim.spawn<Pool<Greeter>>(
                {}, PoolOptions{.workers = 2}, [] { return std::make_unique<Greeter>(); },
                ChildOptions{.restart = Restart::temporary})
             .value();
  EXPECT_FALSE(ask(Break{}).has_value());
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(ask(Greet{"ann"}).has_value());
}

TEST_F(PoolLaw, GrowsAndShrinks) {
  EXPECT_TRUE(ask(ResizePool{5}).has_value());
  EXPECT_EQ(workers(), 5U);
  EXPECT_TRUE(ask(ResizePool{1}).has_value());
  EXPECT_EQ(workers(), 1U);
  EXPECT_EQ(ask(Greet{"ann"}).value(), "hello ann");
  EXPECT_EQ(ask(ResizePool{0}).error().code, Code::invalid_argument);
}

// ---- size and pace

struct Work {
  using Reply = void;
};
struct Finish {};
struct GoHome {};

// Answers when it is told to, or never.
struct Idler final : Actor<Idler, Work, Finish, GoHome> {
  void on(GoHome, Context<Idler>& context) { context.stop(); }
  void on(Work, Responder<void> to, Context<Idler>&) { open_.push_back(std::move(to)); }
  void on(Finish) {
    for (Responder<void>& to : std::exchange(open_, {})) to.reply();
  }
  std::vector<Responder<void>> open_;
};

struct SizedPoolLaw : testing::Test {
  std::vector<Code> answers;  // some come when the system ends
  SimSystem sim;
  RefTo<Pool<Idler>> pool;

  void make(PoolOptions options) {
    pool = sim.spawn<Pool<Idler>>({}, options, [] { return std::make_unique<Idler>(); }).value();
  }
  void ask(int jobs) {
    for (int i = 0; i < jobs; ++i) {
      pool.ask_from_outside(Work{}, [this](Result<void>&& done) {
        answers.push_back(done ? Code::ok : done.error().code);
      });
    }
    sim.run_until_idle();
  }
  PoolStats stats() { return sim.ask(pool, GetPoolStats{}).value(); }
};

TEST_F(SizedPoolLaw, GrowsWhileJobsWaitAndShrinksWhenNoneDoes) {
  make({.workers = 1, .workers_max = 3, .idle_time = 10s});
  ask(1);
  EXPECT_EQ(stats().workers, 1U);
  ask(4);
  EXPECT_EQ(stats().workers, 3U);
  EXPECT_EQ(stats().waiting, 2U);
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(pool.tell(Finish{}));
    sim.run_until_idle();
  }
  EXPECT_EQ(answers, std::vector<Code>(5, Code::ok));
  sim.run_for(60s);
  EXPECT_EQ(stats().workers, 1U);
  EXPECT_EQ(sim.snapshot().size(), 2U) << "the pool and its worker";
}

TEST_F(SizedPoolLaw, ItsLimitsChangeWhileItWorksAndItsRoutingDoesNot) {
  const PoolOptions first{.workers = 1, .waiting_max = 1};
  make(first);
  ask(3);
  EXPECT_EQ(answers, std::vector<Code>{Code::overloaded});
  PoolOptions other = first;
  other.waiting_max = 2;
  other.workers = 2;
  EXPECT_TRUE(sim.ask(pool, TunePool{other}));
  ask(3);
  EXPECT_EQ(stats().working, 2U);
  EXPECT_EQ(stats().waiting, 2U);
  EXPECT_EQ(stats().refused, 2U);
  other.routing = Routing::by_key;
  EXPECT_EQ(sim.ask(pool, TunePool{other}).error().code, Code::invalid_argument);
}

TEST_F(SizedPoolLaw, TellsHowLongJobsWaitedAndHowLongTheyTook) {
  make({.workers = 1});
  ask(2);
  for (int i = 0; i < 2; ++i) {
    sim.run_for(3s);
    ASSERT_TRUE(pool.tell(Finish{}));
    sim.run_until_idle();
  }
  EXPECT_EQ(stats().done, 2U);
  EXPECT_EQ(stats().waited, 3s);
  EXPECT_EQ(stats().worked, 6s);
}

TEST_F(SizedPoolLaw, JobsBeginAtTheirPaceAfterABurst) {
  make({.workers = 10, .burst = 2, .rate_limit = 1});
  ask(5);
  EXPECT_EQ(stats().working, 2U);
  sim.run_for(999ms);
  EXPECT_EQ(stats().working, 2U);
  sim.run_for(1ms);
  EXPECT_EQ(stats().working, 3U);
  sim.run_for(10s);
  EXPECT_EQ(stats().working, 5U);
}

TEST_F(SizedPoolLaw, TheRateLimitCountsJobsPerSecond) {
  make({.workers = 10, .rate_limit = 4});
  ask(10);
  sim.run_for(999ms);
  EXPECT_EQ(stats().working, 4U);
}

TEST_F(SizedPoolLaw, AJobWaitsForAWorkerThatHasStoppedUntilItIsStartedAgain) {
  make({.workers = 1});
  ASSERT_TRUE(pool.tell(GoHome{}));
  ask(1);
  sim.run_for(10s);
  ASSERT_TRUE(pool.tell(Finish{}));
  sim.run_for(1s);
  EXPECT_EQ(answers, (std::vector<Code>{Code::ok}));
}

TEST_F(SizedPoolLaw, AWorkerThatIsOverdueIsReplaced) {
  make({.workers = 1, .working_time_max = 1s, .replace_overdue = true});
  ask(1);
  const std::uint64_t first = sim.snapshot().back().id;
  sim.run_for(2s);
  EXPECT_EQ(answers, (std::vector<Code>{Code::timed_out}));
  EXPECT_EQ(stats().failed, 1U);
  ASSERT_EQ(sim.snapshot().size(), 2U);
  EXPECT_GT(sim.snapshot().back().id, first);
}

TEST(StuckPoolLaw, WhoReplacesAWorkerThatIsStuckIsNotReplacedForIt) {
  std::vector<Code> answers;
  SimWorld world(1);
  const auto first_is_stuck = [](std::size_t worker) { return Duration(worker == 1 ? 1h : 0h); };
  SimSystem sim({}, world, {.count = 1, .delay = first_is_stuck});
  const auto pool =
      sim.spawn<Pool<Idler>>(
             {},
             PoolOptions{.workers = 1,
                         .jobs_per_worker = 2,
                         .working_time_max = 1s,
                         .replace_overdue = true},
             [] { return std::make_unique<Idler>(); }, ChildOptions{.worker = own_thread})
          .value();
  for (int i = 0; i < 3; ++i) {
    pool.ask_from_outside(Work{}, [&answers](Result<void>&& done) {
      answers.push_back(done ? Code::ok : done.error().code);
    });
  }
  sim.run_for(1500ms);
  EXPECT_EQ(answers, (std::vector<Code>{Code::timed_out, Code::timed_out}));
  ASSERT_TRUE(pool.tell(Finish{}));
  sim.run_until_idle();
  EXPECT_EQ(answers, (std::vector<Code>{Code::timed_out, Code::timed_out, Code::ok}));
}

struct WhichThread {
  using Reply = std::thread::id;
};
struct ThreadReporter final : Actor<ThreadReporter, WhichThread> {
  static std::thread::id on(WhichThread) { return std::this_thread::get_id(); }
};

TEST(PoolThreads, WorkersInheritOwnThreadAndLeaveSomeToOthers) {
  for (const std::size_t workers : {4U, 100U}) {
    ThreadSystem system(ThreadOptions{});
    system.start();
    const auto pool = system
                          .spawn<Pool<ThreadReporter>>(
                              {.worker = own_thread},
                              PoolOptions{.workers = workers, .routing = Routing::round_robin},
                              [] { return std::make_unique<ThreadReporter>(); })
                          .value();
    std::set<std::thread::id> threads;
    for (std::size_t i = 0; i < workers; ++i)
      threads.insert(system.ask(pool, WhichThread{}).value());
    EXPECT_EQ(threads.size(), std::min<std::size_t>(workers, 55));
    const auto plain = system.spawn<ThreadReporter>().value();
    EXPECT_FALSE(threads.contains(system.ask(plain, WhichThread{}).value()));
    EXPECT_TRUE(system.spawn<ThreadReporter>({.worker = own_thread}));
  }
}

}  // namespace
}  // namespace aspen::actor
