// One question to several actors: when the asker goes on, and with what.
#include "node/actors/runtime/scatter_gather.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "node/actors/runtime/sim_system.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct HowMany {
  using Reply = int;
};
struct Unlock {};
using ShelfProtocol = Protocol<HowMany, Unlock>;

// Answers after a while; one with a negative number refuses.
class Shelf final : public Actor<Shelf, ShelfProtocol> {
 public:
  Shelf(int books, Duration delay) : books_(books), delay_(delay) {}
  void on(HowMany&&, Responder<int>&& to, Context<Shelf>& context) noexcept {
    waiting_ = std::move(to);
    timer_ = context.after(delay_, Unlock{});
  }
  void on(Unlock&&, Context<Shelf>&) noexcept {
    if (books_ < 0) return waiting_.fail(Error{Code::unavailable, "the shelf is locked"});
    waiting_.reply(books_);
  }

 private:
  const int books_;
  const Duration delay_;
  Responder<int> waiting_;
  TimerHandle timer_;
};

using Shelves = std::vector<Ref<ShelfProtocol>>;
struct CountAll {};
struct CountSome {
  std::size_t wanted;
};

class Librarian final : public Actor<Librarian, Protocol<CountAll, CountSome>> {
 public:
  Librarian(const Shelves& shelves, std::vector<std::string>& heard)
      : shelves_(shelves), heard_(heard) {}
  void on(CountAll&&, Context<Librarian>& context) noexcept {
    note(scatter_gather(context, shelves_).all(HowMany{}, 100ms, hear));
  }
  void on(CountSome&& some, Context<Librarian>& context) noexcept {
    note(scatter_gather(context, shelves_).quorum(some.wanted, HowMany{}, 100ms, hear));
  }

 private:
  static void hear(Librarian& self, Gathered<int>&& found, Context<Librarian>& context) noexcept {
    std::string text = std::to_string(context.now().ns / 1'000'000) + " ms:";
    for (const Result<int>& answer : found.answers) {
      text += answer                                   ? " " + std::to_string(*answer)
              : answer.error().code == Code::cancelled ? std::string(" ?")
                                                       : " -";
    }
    self.heard_.push_back(text + (found.enough ? " enough" : " too few"));
  }
  void note(const Result<void>& sent) {
    if (!sent) heard_.emplace_back(sent.error().what);
  }

  const Shelves& shelves_;
  std::vector<std::string>& heard_;
};

struct AskManyLaw : testing::Test {
  SimSystem sim;
  Shelves shelves;
  std::vector<std::string> heard;
  Ref<ProtocolOf<Librarian>> librarian =
      sim.spawn<Librarian>({}, std::cref(shelves), std::ref(heard)).value();

  void add(int books, Duration delay) {
    shelves.push_back(sim.spawn<Shelf>({}, books, delay).value());
  }
  template <class M>
  std::vector<std::string> ask(M message) {
    heard.clear();
    const std::int64_t start_ms = sim.now().ns / 1'000'000;
    EXPECT_EQ(start_ms % 1000, 0);
    EXPECT_TRUE(librarian.tell(std::move(message)));
    sim.run_for(1s);
    return heard;
  }
};

TEST_F(AskManyLaw, AllAreAwaitedWhateverTheyAnswer) {
  add(1, 30ms);
  add(-1, 10ms);
  add(3, 20ms);
  EXPECT_EQ(ask(CountAll{}), (std::vector<std::string>{"30 ms: 1 - 3 too few"}));
}

TEST_F(AskManyLaw, AQuorumIsEnoughAsSoonAsItIsThere) {
  for (const Duration delay : {30ms, 10ms, 20ms}) add(7, delay);
  EXPECT_EQ(ask(CountSome{2}), (std::vector<std::string>{"20 ms: ? 7 7 enough"}));
}

TEST_F(AskManyLaw, AQuorumThatCannotBeReachedIsNotAwaited) {
  add(-1, 10ms);
  add(-1, 20ms);
  add(5, 30ms);
  EXPECT_EQ(ask(CountSome{2}), (std::vector<std::string>{"20 ms: - - ? too few"}));
}

TEST_F(AskManyLaw, WhoeverIsSilentCountsAsAFailureAtTheDeadline) {
  add(5, 500ms);
  add(6, 10ms);
  EXPECT_EQ(ask(CountAll{}), (std::vector<std::string>{"100 ms: - 6 too few"}));
}

TEST_F(AskManyLaw, WhoCannotBeAskedHasAnswered) {
  add(5, 10ms);
  shelves.emplace_back();
  EXPECT_EQ(ask(CountSome{1}), (std::vector<std::string>{"10 ms: 5 - enough"}));
  EXPECT_EQ(ask(CountSome{2}), (std::vector<std::string>{"no such actor"}));
  EXPECT_EQ(ask(CountSome{3}),
            (std::vector<std::string>{"quorum must be between 1 and the number of actors asked"}));
}

}  // namespace
}  // namespace aspen::actor
