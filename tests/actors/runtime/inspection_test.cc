// What actors do is measured while somebody looks, and each says what it holds.
#include "node/actors/runtime/inspection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <thread>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/runtime/thread_system.h"
#include "tests/contract/clocks.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Toil {
  using Reply = void;
  Duration takes;
};
struct Toiler final : Actor<Toiler, Toil> {
  explicit Toiler(ManualClock& clock) : clock_(clock) {}
  void on(Toil work) { clock_.advance(work.takes); }
  ManualClock& clock_;
};

const ActorStats& line_of(const std::vector<ActorStats>& lines, std::string_view name) {
  const auto found =
      std::ranges::find_if(lines, [name](const ActorStats& line) { return line.name == name; });
  EXPECT_NE(found, lines.end()) << name;
  return *found;
}

// A turn may go on for a moment when its last answer has left. Time passes, or it would not show.
Load::Figures at_rest(const System& system, ManualClock& clock) {
  while (true) {
    clock.advance(1ns);
    const Load::Figures load = line_of(system.tree(), "worker").load;
    if (load.turn == 0ms && load.behind == 0ms) return load;
    std::this_thread::yield();
  }
}

TEST(Inspection, TurnsAreMeasuredWhileSomebodyLooks) {
  ManualClock clock;
  ThreadSystem system({}, clock);
  system.start();
  system.observe(10s);
  const auto worker = system.spawn<Toiler>({.name = "worker"}, std::ref(clock)).value();
  // The turn in which it starts is not measured yet.
  while (at_rest(system, clock).busy == 0ms) ASSERT_TRUE(system.ask(worker, Toil{1ms}));
  const Duration before = at_rest(system, clock).busy;
  ASSERT_TRUE(system.ask(worker, Toil{5ms}));
  ASSERT_TRUE(system.ask(worker, Toil{20ms}));
  const Load::Figures seen = at_rest(system, clock);
  EXPECT_GE(seen.busy - before, 25ms);
  EXPECT_LT(seen.busy - before, 26ms);
  EXPECT_GE(seen.longest_turn, 20ms);
  // Nobody has looked for long.
  clock.advance(20s);
  ASSERT_TRUE(system.ask(worker, Toil{5ms}));
  EXPECT_EQ(at_rest(system, clock).busy, seen.busy);
  EXPECT_EQ(at_rest(system, clock).longest_turn, 0ms);
}

TEST(Inspection, AHandlerThatHangsIsSeen) {
  ManualClock clock;
  Load load(1);
  const Instant start = clock.now();
  load.begin_turn(start, start);
  const Load::Figures seen = load.at(start + 7s, start, 1s);
  EXPECT_EQ(seen.turn, 7s);
  EXPECT_EQ(seen.busy, 7s);
  EXPECT_EQ(seen.behind, 7s);
  EXPECT_EQ(seen.longest_turn, 7s);
  // What began under an earlier observation is not known to go on.
  EXPECT_EQ(load.at(start + 99s, start + 98s, 1s).behind, 0s);
}

struct Nudge {};
struct Wish {
  using Reply = int;
};
struct Mute final : Actor<Mute, Wish> {
  void on(Wish&&, Responder<int>&& responder, Context<Mute>&) { waiting = std::move(responder); }
  std::optional<Responder<int>> waiting;
};
struct Curious final : Actor<Curious, Nudge, Wish> {
  explicit Curious(RefTo<Mute> other) : silent(other) {}
  void on(Nudge, Context<Curious>& context) {
    ++ticks;
    EXPECT_TRUE(context.ask(silent, Wish{}, 1h, [](Curious&, Result<int>&&, auto&) {}));
  }
  int on(Wish) { return ticks; }
  void describe(Description& of) const {
    of.show("ticks", ticks);
    of.show("mood", "curious");
  }
  RefTo<Mute> silent;
  int ticks = 0;
};

TEST(Inspection, AnActorSaysWhatItHoldsAndForWhomItWaits) {
  SimSystem sim;
  sim.observe(1h);
  const auto silent = sim.spawn<Mute>({.name = "silent"}).value();
  const auto asker = sim.spawn<Curious>({.name = "asker", .mailbox_capacity = 9}, silent).value();
  ASSERT_TRUE(asker.tell(Nudge{}));
  ASSERT_TRUE(asker.tell(Nudge{}));
  ASSERT_TRUE(sim.ask(asker, Wish{}));
  std::optional<Inspection> seen;
  const auto lines = sim.tree();
  ASSERT_TRUE(sim.inspect(line_of(lines, "asker").id,
                          [&seen](Inspection&& inspection) { seen = std::move(inspection); }));
  sim.run_until_idle();
  ASSERT_TRUE(seen.has_value());
  ASSERT_EQ(seen->handled.size(), 3U);
  EXPECT_TRUE(seen->handled[0].message.ends_with("Nudge")) << seen->handled[0].message;
  EXPECT_EQ(seen->handled[0].count, 2U);
  EXPECT_EQ(seen->handled[1].count, 1U);
  EXPECT_EQ(seen->handled[2].message, "answers");
  EXPECT_EQ(seen->waits_for, std::vector<std::uint64_t>{line_of(lines, "silent").id});
  EXPECT_EQ(seen->bounds.at(0).max, 9U);
  ASSERT_EQ(seen->description.lines().size(), 2U);
  EXPECT_EQ(seen->description.lines()[0].value, "2");
  EXPECT_EQ(seen->description.lines()[1].value, "curious");
  EXPECT_EQ(sim.inspect(99, [](Inspection&&) {}).error().code, Code::not_found);
}

}  // namespace
}  // namespace aspen::actor
