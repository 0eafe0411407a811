// Handlers that do not return: what the runtime does about an actor that it cannot end.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/runtime/thread_system.h"
#include "tests/actors/runtime/counter.h"
#include "tests/contract/clocks.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Gate {
  std::atomic<bool> blocked{false};
  std::atomic<bool> asked_to_stop{false};
  std::atomic<bool> release{false};
  std::atomic<int> starts{0};
};

struct Block {};

// Its handler returns when the gate is opened; it looks whether a stop is wanted.
class Stuck final : public Actor<Stuck, Protocol<Block>> {
 public:
  explicit Stuck(Gate& gate) : gate_(gate) {}
  void on(Block&&, Context<Stuck>& context) noexcept {
    gate_.blocked.store(true);
    while (!gate_.release.load()) {
      if (context.stop_wanted()) gate_.asked_to_stop.store(true);
      std::this_thread::yield();
    }
  }

 private:
  Gate& gate_;
};

class Owner final : public Actor<Owner, Protocol<Fail>> {
 public:
  explicit Owner(Gate& gate) : gate_(gate) {}
  Result<void> pre_start(Context<Owner>& context) noexcept {
    ++gate_.starts;
    const auto child = context.spawn<Stuck>({.worker = 1, .stop_deadline = 20ms}, std::ref(gate_));
    EXPECT_TRUE(child.tell(Block{}));
    return {};
  }
  void on(Fail&&, Context<Owner>& context) noexcept {
    context.fail(Error{Code::no_space, "asked to fail"});
  }

 private:
  Gate& gate_;
};

class Above final : public Actor<Above, Protocol<Fail>> {
 public:
  explicit Above(Gate& gate) : gate_(gate) {}
  Result<void> pre_start(Context<Above>& context) noexcept {
    owner_ = context.spawn<Owner>({}, std::ref(gate_));
    return {};
  }
  void on(Fail&&, Context<Above>&) noexcept { EXPECT_TRUE(owner_.tell(Fail{})); }

 private:
  Gate& gate_;
  Ref<Protocol<Fail>> owner_;
};

// Two instances beside each other would own the same files. On threads a handler does not return;
// in the simulator a worker hangs.
TEST(StuckLaw, AFailedActorIsNotRestartedBesideAStuckChildNorIsAnybodyAboveIt) {
  Gate gate;
  std::promise<Error> given_up;
  const SteadyClock clock;
  ThreadOptions options{.system = {.workers = 2, .on_give_up = [&given_up](const Error& error) {
                                     given_up.set_value(error);
                                   }}};
  ThreadSystem system(std::move(options), clock);
  const auto above = system.spawn<Above>({.worker = 0}, std::ref(gate));
  system.start();
  while (!gate.blocked.load()) std::this_thread::yield();
  ASSERT_TRUE(above.value().tell(Fail{}));
  std::future<Error> error = given_up.get_future();
  ASSERT_EQ(error.wait_for(20s), std::future_status::ready);
  EXPECT_EQ(error.get().code, Code::no_space);
  EXPECT_EQ(gate.starts.load(), 1);
  EXPECT_TRUE(gate.asked_to_stop.load());
  gate.release.store(true);
  EXPECT_TRUE(system.stop(10s));

  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Gate open;
    open.release.store(true);
    bool hangs = false;
    std::vector<Code> ends;
    SimWorld world(seed);
    SimSystem sim(
        {.seed = seed, .on_give_up = [&](const Error& end) { ends.push_back(end.code); }}, world,
        {2, [&](std::size_t worker) { return Duration(hangs && worker == 1 ? 1h : 0h); }});
    const auto simulated = sim.spawn<Above>({.worker = 0}, std::ref(open)).value();
    sim.run_until_idle();
    hangs = true;
    ASSERT_TRUE(simulated.tell(Fail{}));
    sim.run_for(10s);
    EXPECT_EQ(ends, std::vector<Code>{Code::no_space});
    EXPECT_EQ(open.starts.load(), 1);
  }
}

// ---- what an ended actor holds

struct Held {
  std::weak_ptr<int> resource;  // of the instance before
  std::promise<bool> free;      // whether it and the name were, when the next one started
  std::atomic<bool> release{false};
  int starts = 0;
};

// Keeps its worker busy once a holder beside it has ended.
class Busy final : public Actor<Busy, Protocol<Block>> {
 public:
  explicit Busy(Held& held) : held_(held) {}
  void on(Block&&, Context<Busy>&) noexcept {
    while (!held_.release.load()) std::this_thread::yield();
  }

 private:
  Held& held_;
};

class Holder final : public Actor<Holder, Protocol<Fail>> {
 public:
  Holder(std::shared_ptr<int> resource, Ref<Protocol<Block>> busy)
      : resource_(std::move(resource)), busy_(std::move(busy)) {}
  void on(Fail&&, Context<Holder>&) noexcept {}
  void post_stop(Context<Holder>&) noexcept { EXPECT_TRUE(busy_.tell(Block{})); }

 private:
  std::shared_ptr<int> resource_;
  Ref<Protocol<Block>> busy_;
};

class Lender final : public Actor<Lender, Protocol<Fail>> {
 public:
  Lender(Held& held, Ref<Protocol<Block>> busy) : held_(held), busy_(std::move(busy)) {}
  Result<void> pre_start(Context<Lender>& context) noexcept {
    if (++held_.starts == 2) {
      const bool free = held_.resource.expired();
      const auto next = context.spawn<Holder>(named(), nullptr, busy_);
      held_.free.set_value(free && next.tell(Fail{}).has_value());
      held_.release.store(true);
      return {};
    }
    const auto resource = std::make_shared<int>(1);
    held_.resource = resource;
    context.spawn<Holder>(named(), resource, busy_);
    return {};
  }
  void on(Fail&&, Context<Lender>& context) noexcept {
    context.fail(Error{Code::no_space, "asked to fail"});
  }

 private:
  static ChildOptions named() {
    ChildOptions options;
    options.worker = 1;
    options.name = "holder";
    return options;
  }
  Held& held_;
  Ref<Protocol<Block>> busy_;
};

// An actor opens anew what its former children had open, and gives their names to the next: so
// nothing may keep it open, not even the arguments that an ended child would be made of again,
// whose thread may be busy with others.
TEST(StuckLaw, WhenAnActorStartsAgainItsFormerChildrenHoldNothing) {
  Held held;
  const SteadyClock clock;
  ThreadSystem system(ThreadOptions{.system = {.workers = 2}}, clock);
  const auto busy = system.spawn<Busy>({.worker = 1}, std::ref(held)).value();
  const auto lender = system.spawn<Lender>({.worker = 0}, std::ref(held), busy).value();
  std::future<bool> free = held.free.get_future();
  system.start();
  ASSERT_TRUE(lender.tell(Fail{}));
  ASSERT_EQ(free.wait_for(20s), std::future_status::ready);
  EXPECT_TRUE(free.get());
  EXPECT_TRUE(system.stop(10s));
}

TEST(StuckLaw, AThreadThatDoesNotReturnIsReportedInsteadOfAwaitedForEver) {
  Gate gate;
  std::atomic<bool> reported{false};
  const SteadyClock clock;
  ThreadOptions options{.system = {.workers = 2}};
  options.on_stuck = [&] {
    reported.store(true);
    gate.release.store(true);  // a process would end here
  };
  ThreadSystem system(std::move(options), clock);
  const auto stuck =
      system.spawn<Stuck>({.worker = 1, .stop_deadline = 20ms}, std::ref(gate)).value();
  system.start();
  ASSERT_TRUE(stuck.tell(Block{}));
  while (!gate.blocked.load()) std::this_thread::yield();
  EXPECT_TRUE(system.stop(10s));  // the tree has ended in time, without the child
  EXPECT_TRUE(reported.load());
}

// ---- who hangs is told of

struct Told {
  std::mutex mutex;
  std::vector<std::string> names;
  void add(const HangEvent& note) {
    const std::lock_guard<std::mutex> lock(mutex);
    names.push_back(note.name);
  }
  std::vector<std::string> take() {
    const std::lock_guard<std::mutex> lock(mutex);
    return names;
  }
};

TEST(HangLaw, AHandlerThatDoesNotReturnIsToldOfOnceAndShows) {
  const SteadyClock clock;
  Told told;
  Gate gate;
  ThreadSystem system{ThreadOptions{.system = {.workers = 3},
                                    .hang_after = 20ms,
                                    .on_hang = [&](const HangEvent& note) { told.add(note); }},
                      clock};
  system.start();
  const auto spawn = [&](ChildOptions options) {
    const auto stuck = system.spawn<Stuck>(std::move(options), std::ref(gate)).value();
    EXPECT_TRUE(stuck.tell(Block{}));
  };
  spawn({.name = "patient", .worker = 1, .hang_after = 1h});
  spawn({.name = "at home", .worker = own_thread});
  spawn({.name = "hangs", .worker = 2});
  while (told.take().empty()) std::this_thread::yield();
  Duration turn{};
  while (turn < 100ms) {
    for (const ActorStats& line : system.snapshot()) {
      if (line.name == "hangs") turn = line.load.turn;
    }
  }
  EXPECT_EQ(told.take(), std::vector<std::string>{"hangs"});
  gate.release.store(true);
}

}  // namespace
}  // namespace aspen::actor
