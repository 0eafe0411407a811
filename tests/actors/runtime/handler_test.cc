// The forms in which an actor may be written, and what becomes of one that throws.
#include <gtest/gtest.h>

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

#include "node/actors/runtime/sim_system.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Jot {
  std::string text;
};
struct JotTwice {
  std::string text;
};
struct Text {
  using Reply = std::string;
};
struct Letters {
  using Reply = int;
  std::size_t at_most;
};
struct Clear {
  using Reply = void;
};
struct TextLater {
  using Reply = std::string;
};
struct Throw {
  using Reply = void;
};

// Has no `noexcept`, no context where none is needed, and answers by returning.
struct Notebook : Actor<Notebook, Jot, JotTwice, Text, Letters, Clear, TextLater, Throw> {
  std::string text;
  std::vector<Responder<std::string>> readers;

  void pre_start(Context<Notebook>&) { text = "> "; }
  void on(const Jot& note) {
    text += note.text;
    for (auto& reader : std::exchange(readers, {})) reader.reply(text);
  }
  void on(JotTwice note, Context<Notebook>& context) {
    context.self().tell(Jot{note.text});
    on(Jot{note.text});
  }
  std::string on(Text) { return text; }
  Result<int> on(Letters letters, Context<Notebook>&) {
    if (text.size() > letters.at_most) return fail(Code::invalid_argument, "too long");
    return static_cast<int>(text.size());
  }
  void on(Clear) { text.clear(); }
  void on(TextLater, Responder<std::string> reader, Context<Notebook>&) {
    readers.push_back(std::move(reader));
  }
  void on(Throw) { throw_one(); }

  static void throw_one() { static_cast<void>(std::vector<int>().at(3)); }
};

struct HandlerLaw : testing::Test {
  std::vector<std::string> thrown;
  SimSystem sim{
      {.on_exception = [this](std::string_view type, const char*) { thrown.emplace_back(type); }}};
  RefTo<Notebook> notebook = sim.spawn<Notebook>().value();
};

TEST_F(HandlerLaw, EachFormIsCalledAndWhatItReturnsIsTheAnswer) {
  ASSERT_TRUE(notebook.tell(Jot{"a"}));
  ASSERT_TRUE(notebook.tell(JotTwice{"b"}));
  EXPECT_EQ(sim.ask(notebook, Text{}).value(), "> ab");
  EXPECT_EQ(sim.ask(notebook, Letters{10}).value(), 5);
  EXPECT_EQ(sim.ask(notebook, Letters{2}).error().code, Code::invalid_argument);
  EXPECT_TRUE(sim.ask(notebook, Clear{}).has_value());
  EXPECT_EQ(sim.ask(notebook, Text{}).value(), "");
}

TEST_F(HandlerLaw, AnAnswerMayComeLater) {
  std::string heard;
  notebook.ask_from_outside(TextLater{}, [&](Result<std::string>&& text) { heard = *text; });
  sim.run_until_idle();
  EXPECT_EQ(heard, "");
  ASSERT_TRUE(notebook.tell(Jot{"c"}));
  sim.run_until_idle();
  EXPECT_EQ(heard, "> c");
}

TEST_F(HandlerLaw, WhoThrowsFailsAndIsRestarted) {
  ASSERT_TRUE(notebook.tell(Jot{"lost"}));
  EXPECT_TRUE(outcome_unknown(sim.ask(notebook, Throw{}).error().code));
  EXPECT_EQ(sim.ask(notebook, Text{}).value(), "> ");
  EXPECT_EQ(thrown.size(), 1U);
  EXPECT_TRUE(thrown.at(0).ends_with("Notebook")) << thrown.at(0);
}

TEST_F(HandlerLaw, AConstructorThatThrowsIsAFailureAndIsTriedAgain) {
  struct Ping {
    using Reply = int;
  };
  struct Shy : Actor<Shy, Ping> {
    explicit Shy(int& births) : births_(births) {
      if (++births_ < 3) Notebook::throw_one();
    }
    int on(Ping) { return births_; }
    int& births_;
  };
  int births = 0;
  const auto shy = sim.spawn<Shy>({}, std::ref(births)).value();
  EXPECT_EQ(sim.ask(shy, Ping{}).value(), 3);
  EXPECT_EQ(thrown.size(), 2U);
}

TEST_F(HandlerLaw, AnAnswerThatDoesNotComeIsAwaitedForItsTimeAlone) {
  const Instant before = sim.now();
  const auto text = sim.ask(notebook, TextLater{}, 3s);
  EXPECT_EQ(text.error().code, Code::timed_out);
  EXPECT_EQ(sim.now() - before, 3s);
}

}  // namespace
}  // namespace aspen::actor
