// What docs/actors/guarantees.md guarantees of answers.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/detail/thread_gate.h"
#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Riddle {
  using Reply = int;
};
struct Secret {
  using Reply = int;
};
struct Nonsense {
  using Reply = int;
};
struct Reveal {
  using Reply = void;
};
struct Vanish {
  std::shared_ptr<ThreadGate> once;
};

// Answers riddles, keeps secrets until it is told to reveal them, and drops nonsense.
struct Sphinx final : Actor<Sphinx, Riddle, Secret, Nonsense, Reveal, Vanish> {
  int on(Riddle) { return 4; }
  void on(Secret, Responder<int> to, Context<Sphinx>&) { kept_.push_back(std::move(to)); }
  void on(Nonsense, Responder<int>, Context<Sphinx>&) {}
  void on(Reveal) {
    for (Responder<int>& to : std::exchange(kept_, {})) to.reply(7);
  }
  void on(const Vanish& vanish, Context<Sphinx>& context) {
    EXPECT_TRUE(vanish.once->wait_for(10s));
    context.stop();
  }
  std::vector<Responder<int>> kept_;
};

struct Guess {
  using Reply = int;
  bool secret;
  Duration patience;
};
struct Heard {
  static constexpr Priority priority = Priority::low;  // behind answers that are there
  using Reply = int;
};

// Passes on what it hears, and counts how often it does.
struct Hero final : Actor<Hero, Guess, Heard> {
  explicit Hero(RefTo<Sphinx> sphinx) : sphinx_(sphinx) {}
  void on(Guess guess, Responder<int> to, Context<Hero>& context) {
    auto pass_on = [to = std::move(to), deadline = context.now() + guess.patience](
                       Hero& self, Result<int>&& answer, Context<Hero>& own) mutable {
      ++self.heard_;
      EXPECT_EQ(answer.has_value(), own.now() < deadline);
      to.reply(std::move(answer));
    };
    const Result<void> asked =
        guess.secret ? context.ask(sphinx_, Secret{}, guess.patience, std::move(pass_on))
                     : context.ask(sphinx_, Riddle{}, guess.patience, std::move(pass_on));
    EXPECT_TRUE(asked);
  }
  int on(Heard) { return heard_; }
  RefTo<Sphinx> sphinx_;
  int heard_ = 0;
};

TEST(GuaranteeLaw, AContinuationRunsOnceWithTheAnswerOrAtTheDeadline) {
  on_both([](System& system, Diary&) {
    const auto sphinx = system.spawn<Sphinx>({.worker = 0}).value();
    const auto hero = system.spawn<Hero>({.worker = 1}, sphinx).value();
    EXPECT_EQ(system.ask(hero, Guess{false, 1min}).value_or(0), 4);
    const Result<int> late = system.ask(hero, Guess{true, 5ms});
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code, Code::timed_out);
    ASSERT_TRUE(system.ask(sphinx, Reveal{}));
    EXPECT_EQ(system.ask(hero, Heard{}).value_or(0), 2);
    EXPECT_EQ(system.snapshot().at(1).late_answers, 1U);
  });
}

struct AskedFromOutside {
  explicit AskedFromOutside(System& its_system, Diary& its_diary)
      : system(its_system), diary(its_diary) {}
  template <class M>
  void ask(M request) {
    sphinx.ask_from_outside(request, [this](Result<int>&& answer) noexcept {
      diary.add(answer ? "an answer" : to_string(answer.error().code));
    });
  }
  Words answers() {
    Words heard;
    while (heard.empty()) {
      EXPECT_TRUE(system.ask(hero, Heard{}));  // time passes
      heard = diary.take();
    }
    return heard;
  }
  System& system;
  Diary& diary;
  RefTo<Sphinx> sphinx = system.spawn<Sphinx>({.restart = Restart::temporary}).value();
  RefTo<Hero> hero = system.spawn<Hero>({}, sphinx).value();
  std::shared_ptr<ThreadGate> gate = std::make_shared<ThreadGate>();
};

TEST(GuaranteeLaw, ARequestThatNoHandlerHasSeenIsAnsweredShuttingDown) {
  on_both([](System& system, Diary& diary) {
    AskedFromOutside asked(system, diary);
    ASSERT_TRUE(asked.sphinx.tell(Vanish{asked.gate}));
    asked.ask(Riddle{});
    asked.gate->open();
    EXPECT_EQ(asked.answers(), Words{"shutting_down"});
    asked.ask(Riddle{});
    EXPECT_EQ(asked.answers(), Words{"not_found"});
  });
}

TEST(GuaranteeLaw, ARequestThatAHandlerDroppedIsAnsweredConnectionLost) {
  on_both([](System& system, Diary& diary) {
    AskedFromOutside asked(system, diary);
    asked.ask(Nonsense{});
    EXPECT_EQ(asked.answers(), Words{"connection_lost"});
    asked.ask(Secret{});
    asked.gate->open();
    ASSERT_TRUE(asked.sphinx.tell(Vanish{asked.gate}));
    EXPECT_EQ(asked.answers(), Words{"connection_lost"});
  });
}

}  // namespace
}  // namespace aspen::actor
