// Full mailboxes: who is refused, who is turned away, and who waits until there is room.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Item {
  int number;
};
struct LowItem {
  static constexpr Priority priority = Priority::low;
  int number;
};
struct Bid {
  using Reply = void;
};
struct Release {
  static constexpr Priority priority = Priority::urgent;
};
using StoreProtocol = Protocol<Item, LowItem, Bid, Release>;

struct Store final : Actor<Store, StoreProtocol> {
  explicit Store(std::vector<int>& items) : items_(items) {}
  void on(Item item) { items_.push_back(item.number); }
  void on(LowItem item) { items_.push_back(-item.number); }
  void on(Bid) {}
  void on(Release) {}
  std::vector<int>& items_;
};

struct RoomLaw : testing::Test {
  std::vector<int> items;
  SimSystem sim;
};

TEST_F(RoomLaw, AMailboxThatRefusesTheOldestKeepsTheNewestOfTheHighestPriority) {
  const auto store =
      sim.spawn<Store>({.mailbox_capacity = 3, .when_full = OverflowStrategy::drop_oldest},
                       std::ref(items))
          .value();
  std::vector<Code> bids;
  store.ask_from_outside(Bid{}, [&](Result<void>&& bid) { bids.push_back(bid.error().code); });
  ASSERT_TRUE(store.tell(LowItem{1}));
  for (int i = 1; i <= 4; ++i) ASSERT_TRUE(store.tell(Item{i}));
  sim.run_until_idle();
  EXPECT_EQ(items, (std::vector<int>{2, 3, 4}));
  EXPECT_EQ(bids, (std::vector<Code>{Code::overloaded}));
  EXPECT_EQ(sim.snapshot().at(0).refused, 3U);
}

struct Go {
  using Reply = void;
};

// Sends as many as it may, goes on when there is room, and answers when the store has all.
struct Feeder final : Actor<Feeder, Go> {
  Feeder(Ref<StoreProtocol> store, int last) : store_(store), last_(last) {}
  void on(Go, Responder<void> to, Context<Feeder>& context) {
    done_ = std::move(to);
    feed(context);
  }
  void feed(Context<Feeder>& context) {
    while (next_ <= last_ && store_.tell(Item{next_})) ++next_;
    if (next_ > last_ && ask(context)) return;
    EXPECT_TRUE(context.wait_for_capacity(
        store_, 10s, [](Feeder& self, Result<void>&& room, Context<Feeder>& own) {
          EXPECT_TRUE(room);
          self.feed(own);
        }));
  }
  [[nodiscard]] bool ask(Context<Feeder>& context) {
    const auto asked = context.ask(
        store_, Bid{}, 10s,
        [](Feeder& self, Result<void>&& has_all, auto&) { self.done_.reply(std::move(has_all)); });
    return asked.has_value();
  }
  Ref<StoreProtocol> store_;
  int last_;
  int next_ = 1;
  Responder<void> done_;
};

std::vector<int> up_to(int last) {
  std::vector<int> numbers;
  for (int i = 1; i <= last; ++i) numbers.push_back(i);
  return numbers;
}

TEST(GuaranteeLaw, WhoWaitsForRoomLosesNothing) {
  on_both([](System& system, Diary&) {
    constexpr int last = 20'000;
    const auto items = std::make_shared<std::vector<int>>();
    const auto store = system
                           .spawn_from<Store>({.mailbox_capacity = 64, .worker = 1},
                                              [items] { return std::make_unique<Store>(*items); })
                           .value();
    const auto feeder = system.spawn<Feeder>({.worker = 0}, store, last).value();
    ASSERT_TRUE(system.ask(feeder, Go{}, 1min));
    EXPECT_EQ(*items, up_to(last));
  });
}

// Two senders, on the actor's worker and on another thread, can take the last room at once.
TEST(MailboxLaw, OnlyOneThatRefusesTheOldestGivesUpWhatItHasTaken) {
  Mailbox mailbox;
  mailbox.set_capacity(2, 2);
  for (int i = 1; i <= 2; ++i) {
    ASSERT_TRUE(mailbox.admit_local());
    Letter& letter = make_letter(Travelling<Item>::type, Item{i});
    letter.counted = 1;
    mailbox.push_local(letter);
  }
  mailbox.set_capacity(1, 1);
  EXPECT_TRUE(mailbox.overfull());
  EXPECT_EQ(mailbox.pop_oldest_of_lowest(), nullptr);
  mailbox.set_capacity(1, 2);
  Letter* const oldest = mailbox.pop_oldest_of_lowest();
  ASSERT_NE(oldest, nullptr);
  EXPECT_EQ(payload<Item>(*oldest).number, 1);
  drop_letter(*oldest, Code::overloaded);
  EXPECT_FALSE(mailbox.overfull());
  drop_letter(*mailbox.pop(Order::low), Code::overloaded);
}

// Other threads look at a depth that is corrected now and then; one that finds no room looks again.
TEST(MailboxLaw, AnotherThreadFindsTheRoomThatWasMadeAMomentAgo) {
  Mailbox mailbox;
  mailbox.set_capacity(1, 1);
  ASSERT_TRUE(mailbox.admit_remote());
  Letter& letter = make_letter(Travelling<Item>::type, Item{1});
  letter.counted = 1;
  EXPECT_TRUE(mailbox.push_remote(letter)) << "the first one has to hand the actor over";
  ASSERT_TRUE(mailbox.drain());
  EXPECT_FALSE(mailbox.admit_remote());
  drop_letter(*mailbox.pop(Order::low), Code::overloaded);
  EXPECT_TRUE(mailbox.admit_remote());
}

struct Wait {
  static constexpr Priority priority = Priority::urgent;
};

struct Impatient final : Actor<Impatient, Wait> {
  Impatient(Ref<StoreProtocol> store, std::vector<Code>& heard) : store_(store), heard_(heard) {}
  void on(Wait, Context<Impatient>& context) {
    const auto waits = context.wait_for_capacity(
        store_, 1s, [](Impatient& self, Result<void>&& room, Context<Impatient>&) {
          self.heard_.push_back(room ? Code::ok : room.error().code);
        });
    if (!waits) heard_.push_back(waits.error().code);
  }
  Ref<StoreProtocol> store_;
  std::vector<Code>& heard_;
};

TEST_F(RoomLaw, WhoWaitsIsToldWhenTheTimeIsOverOrTheTargetHasEnded) {
  std::vector<Code> heard;
  const auto store =
      sim.spawn<Store>({.restart = Restart::temporary, .mailbox_capacity = 1}, std::ref(items))
          .value();
  const auto impatient = sim.spawn<Impatient>({}, store, std::ref(heard)).value();
  ASSERT_TRUE(impatient.tell(Wait{}));
  sim.run_for(2s);
  EXPECT_EQ(heard, (std::vector<Code>{Code::ok})) << "there was room from the beginning";
  ASSERT_TRUE(sim.stop_actor(sim.snapshot().at(0).id));
  sim.run_for(2s);
  ASSERT_TRUE(impatient.tell(Wait{}));
  sim.run_for(2s);
  EXPECT_EQ(heard, (std::vector<Code>{Code::ok, Code::not_found}));
}

// ---- threads of their own

struct Hang {};
struct Who {
  using Reply = std::thread::id;
};

struct Blocker final : Actor<Blocker, Hang, Who> {
  Blocker(std::atomic<bool>& blocked, std::atomic<bool>& release)
      : blocked_(blocked), release_(release) {}
  void on(Hang) {
    blocked_.store(true);
    while (!release_.load()) std::this_thread::yield();
  }
  std::thread::id on(Who) { return std::this_thread::get_id(); }
  std::atomic<bool>& blocked_;
  std::atomic<bool>& release_;
};

TEST(OwnThreadLaw, AnActorThatBlocksOnItsOwnThreadHoldsUpNobody) {
  std::atomic<bool> blocked{false};
  std::atomic<bool> release{false};
  ThreadSystem system(ThreadOptions{.system = {.workers = 1}});
  system.start();
  const auto make = [&](std::size_t worker) {
    return system.spawn<Blocker>({.worker = worker}, std::ref(blocked), std::ref(release)).value();
  };
  const auto blocker = make(own_thread);
  const auto other = make(own_thread);
  const auto ordinary = make(parent_thread);
  ASSERT_TRUE(blocker.tell(Hang{}));
  while (!blocked.load()) std::this_thread::yield();
  const auto others_thread = system.ask(other, Who{}).value();
  EXPECT_NE(others_thread, system.ask(ordinary, Who{}).value());
  release.store(true);
  EXPECT_NE(others_thread, system.ask(blocker, Who{}).value());
  EXPECT_TRUE(system.stop(10s));
}

TEST(OwnThreadLaw, AThreadIsUsedAgainWhenItsActorHasEnded) {
  SimSystem sim;
  std::vector<int> items;
  for (std::size_t i = 0; i < 2 * limits::workers_max; ++i) {
    const auto store =
        sim.spawn<Store>({.restart = Restart::temporary, .worker = own_thread}, std::ref(items));
    ASSERT_TRUE(store);
    ASSERT_TRUE(store->tell(Item{1}));
    sim.run_until_idle();
    EXPECT_EQ(sim.snapshot().at(0).worker, 1U);
    ASSERT_TRUE(sim.stop_actor(sim.snapshot().at(0).id));
    sim.run_for(1s);
  }
  EXPECT_EQ(items.size(), 2 * limits::workers_max);
}

// Its machine gives no threads beside those of the workers.
struct Exhausted final : System {
  Exhausted() : System(SystemOptions{}) {}
  [[nodiscard]] Instant now() const noexcept override { return {}; }
  void on_worker_made(Worker& /*made*/) override {
    throw std::system_error(std::make_error_code(std::errc::resource_unavailable_try_again));
  }
  [[nodiscard]] bool wait(ThreadGate& /*gate*/, Duration /*timeout*/) override { return false; }
  void on_root_ended() noexcept override {}
};

TEST(OwnThreadLaw, WhoGetsNoThreadIsRefusedEachTime) {
  Exhausted system;
  std::vector<int> items;
  for (int i = 0; i < 2; ++i) {
    const auto refused = system.spawn<Store>({.worker = own_thread}, std::ref(items));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::overloaded);
  }
  EXPECT_TRUE(system.spawn<Store>({}, std::ref(items)));
}

TEST(OwnThreadLaw, ThereIsAnEndOfThreads) {
  SimSystem sim;
  std::vector<int> items;
  for (std::size_t i = 1; i < limits::workers_max; ++i) {
    ASSERT_TRUE(sim.spawn<Store>({.worker = own_thread}, std::ref(items)));
  }
  const auto refused = sim.spawn<Store>({.worker = own_thread}, std::ref(items));
  EXPECT_EQ(refused.error().code, Code::overloaded);
}

}  // namespace
}  // namespace aspen::actor
