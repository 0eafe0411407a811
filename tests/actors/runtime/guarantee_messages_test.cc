// What docs/actors/guarantees.md guarantees of messages: their order, and what becomes of them in a
// mailbox that is full.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/detail/thread_gate.h"
#include "node/base/limits.h"
#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Line {
  std::string text;
};
struct Pause {
  std::shared_ptr<ThreadGate> until;
};
struct Written {
  static constexpr Priority priority = Priority::low;  // behind all that was told
  using Reply = void;
};

constexpr const char* turn_ends = "(turn ends)";

// During a pause a law can fill its mailbox. The simulator needs none, as its actors do not run
// meanwhile: there the gate is open before the scribe comes to it.
struct Scribe final : Actor<Scribe, Line, Pause, Written> {
  explicit Scribe(Diary& diary) : diary_(diary) {}
  void on(const Line& line) {
    EXPECT_FALSE(writes_.exchange(true)) << "two messages at a time";
    diary_.add(line.text);
    writes_.store(false);
  }
  void on(const Pause& pause) { EXPECT_TRUE(pause.until->wait_for(10s)); }
  void on(Written, Responder<void> to, Context<Scribe>&) { asked_.push_back(std::move(to)); }
  void batch_end(Context<Scribe>&) {
    diary_.add(turn_ends);
    for (Responder<void>& to : std::exchange(asked_, {})) to.reply();
  }
  Diary& diary_;
  std::atomic<bool> writes_{false};
  std::vector<Responder<void>> asked_;
};

struct Dictate {
  Words lines;
};
struct Urge {};

struct Teller final : Actor<Teller, Dictate, Urge, Written> {
  explicit Teller(RefTo<Scribe> scribe) : scribe_(scribe) {}
  void on(const Dictate& what) {
    for (const std::string& line : what.lines) EXPECT_TRUE(scribe_.tell(Line{line}));
  }
  void on(Urge) {
    for (const char* number : {"1", "2"}) {
      EXPECT_TRUE(scribe_.tell_as(Priority::low, Line{std::string("low") + number}));
      EXPECT_TRUE(scribe_.tell_as(Priority::normal, Line{std::string("normal") + number}));
      EXPECT_TRUE(scribe_.tell_as(Priority::urgent, Line{std::string("urgent") + number}));
      EXPECT_TRUE(scribe_.tell_as(Priority::high, Line{std::string("high") + number}));
    }
  }
  void on(Written) {}
  RefTo<Scribe> scribe_;
};

// A scribe, and two who tell it lines: one on the scribe's thread, and one on the other thread, if
// there are two.
struct Office {
  Office(System& its_system, Diary& its_diary, ChildOptions options = {})
      : system(its_system), diary(its_diary) {
    options.worker = 0;
    scribe = system.spawn<Scribe>(std::move(options), std::ref(diary)).value();
    for (std::size_t i = 0; i < tellers.size(); ++i) {
      tellers[i] = system.spawn<Teller>({.worker = i}, scribe).value();
    }
    written();
  }
  // All that was told until now.
  Words written() {
    Words lines = written_in_turns();
    std::erase(lines, turn_ends);
    return lines;
  }
  Words written_in_turns() {
    const auto ask = [this](const auto& who) { return system.ask(who, Written{}); };
    for (const auto& teller : tellers) EXPECT_TRUE(ask(teller));
    Result<void> asked = ask(scribe);
    while (!asked && asked.error().code == Code::overloaded) {
      EXPECT_TRUE(ask(tellers[0]));  // time passes
      asked = ask(scribe);
    }
    EXPECT_TRUE(asked);
    return diary.take();
  }
  // Until the gate is opened.
  [[nodiscard]] std::shared_ptr<ThreadGate> pause() const {
    auto gate = std::make_shared<ThreadGate>();
    EXPECT_TRUE(scribe.tell(Pause{gate}));
    return gate;
  }
  System& system;
  Diary& diary;
  RefTo<Scribe> scribe;
  std::array<RefTo<Teller>, 2> tellers;
};

Words lines_of(const std::string& sender, int count) {
  Words lines;
  for (int i = 0; i < count; ++i) lines.push_back(sender + std::to_string(i));
  return lines;
}

TEST(GuaranteeLaw, MessagesComeOneAtATimeAndThoseOfASenderInTheirOrder) {
  on_both([](System& system, Diary& diary) {
    Office office(system, diary);
    ASSERT_TRUE(office.tellers[0].tell(Dictate{lines_of("a", 100)}));
    ASSERT_TRUE(office.tellers[1].tell(Dictate{lines_of("b", 100)}));
    for (const std::string& line : lines_of("c", 100)) ASSERT_TRUE(office.scribe.tell(Line{line}));
    const Words written = office.written();
    for (const char* sender : {"a", "b", "c"}) {
      Words own = written;
      std::erase_if(own, [&](const std::string& line) { return !line.starts_with(sender); });
      EXPECT_EQ(own, lines_of(sender, 100));
    }
  });
}

TEST(GuaranteeLaw, AHigherPriorityComesFirst) {
  on_both([](System& system, Diary& diary) {
    Office office(system, diary);
    ASSERT_TRUE(office.tellers[0].tell(Urge{}));
    EXPECT_EQ(office.written(), (Words{"urgent1", "urgent2", "high1", "high2", "normal1", "normal2",
                                       "low1", "low2"}));
    // What comes from another thread waits behind a few others at most.
    const auto gate = office.pause();
    for (const std::string& line : lines_of("", 100)) ASSERT_TRUE(office.scribe.tell(Line{line}));
    ASSERT_TRUE(office.scribe.tell_as(Priority::urgent, Line{"urgent"}));
    gate->open();
    const Words written = office.written();
    EXPECT_EQ(written.size(), 101U);
    EXPECT_LE(std::ranges::find(written, "urgent") - written.begin(),
              std::ptrdiff_t{limits::mailbox_drain_interval});
  });
}

TEST(GuaranteeLaw, NoMessageOvertakesOneThatCausedIt) {
  on_both([](System& system, Diary& diary) {
    Office office(system, diary);
    for (std::size_t i = 0; i < 100; ++i) {
      const std::string number = std::to_string(i);
      ASSERT_TRUE(office.scribe.tell(Line{"cause" + number}));
      ASSERT_TRUE(office.tellers[i % 2].tell(Dictate{{"effect" + number}}));
    }
    const Words written = office.written();
    ASSERT_EQ(written.size(), 200U);
    for (const std::string& number : lines_of("", 100)) {
      EXPECT_LT(std::ranges::find(written, "cause" + number),
                std::ranges::find(written, "effect" + number))
          << number;
    }
  });
}

// ask() gives the simulator's actors turns of one message; here they have longer ones as well.
void let_run(SimSystem& sim) {
  sim.run_until_idle();
}
void let_run(ThreadSystem&) {}

TEST(GuaranteeLaw, BatchEndComesOnceAfterEachTurn) {
  on_both([](auto& system, Diary& diary) {
    Office office(system, diary);
    ASSERT_TRUE(office.tellers[0].tell(Dictate{lines_of("", 200)}));
    let_run(system);
    const Words written = office.written_in_turns();
    std::size_t turn = 0;  // its lines until now
    std::size_t lines = 0;
    for (const std::string& word : written) {
      const bool ends = word == turn_ends;
      if (!ends) ++lines;
      turn = ends ? 0 : turn + 1;
      EXPECT_LE(turn, limits::turn_messages_max);
    }
    EXPECT_EQ(lines, 200U);
    EXPECT_EQ(written.back(), turn_ends);
    // The last turn may have had nothing but the question.
    const auto twice = std::ranges::adjacent_find(
        written, [](const auto& a, const auto& b) { return a == turn_ends && b == turn_ends; });
    EXPECT_GE(twice - written.begin(), std::ssize(written) - 2);
  });
}

TEST(GuaranteeLaw, AFullMailboxRefusesAndKeepsWhatItHas) {
  on_both([](System& system, Diary& diary) {
    Office office(system, diary, {.mailbox_capacity = 10});
    const auto gate = office.pause();
    Words taken;
    for (int refused = 0; refused < 5;) {
      const std::string line = std::to_string(taken.size());
      const Result<void> told = office.scribe.tell(Line{line});
      if (told) {
        taken.push_back(line);
      } else {
        ASSERT_EQ(told.error().code, Code::overloaded);
        ++refused;
      }
    }
    EXPECT_FALSE(taken.empty());
    EXPECT_LE(taken.size(), 10U);
    EXPECT_EQ(system.snapshot().at(0).refused, 5U);
    gate->open();
    EXPECT_EQ(office.written(), taken);
    EXPECT_TRUE(office.scribe.tell(Line{"there is room"}));
  });
}

TEST(GuaranteeLaw, AStopPassesAllMessagesAlsoInAFullMailbox) {
  on_both([](System& system, Diary& diary) {
    Office office(system, diary,
                  {.name = "scribe", .restart = Restart::temporary, .mailbox_capacity = 100});
    const auto gate = office.pause();
    while (office.scribe.tell(Line{"a line"})) {
    }
    ASSERT_TRUE(system.stop_actor(system.snapshot().at(0).id));
    gate->open();
    while (system.registry().find<ProtocolOf<Scribe>>("scribe")) {
      ASSERT_TRUE(system.ask(office.tellers[0], Written{}));
    }
    // As with priorities, what comes from another thread waits behind a few others at most.
    EXPECT_LE(std::ranges::count(diary.take(), "a line"),
              std::ptrdiff_t{limits::mailbox_drain_interval});
  });
}

}  // namespace
}  // namespace aspen::actor
