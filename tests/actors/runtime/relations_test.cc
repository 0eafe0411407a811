// Who is told of the end of an actor, and who is found in a group.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "tests/actors/runtime/counter.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;

struct Gone {
  std::string who;
};
struct Changed {};
struct WatchIt {
  Ref<CounterProtocol> counter;
  std::string name;
};
struct WatchTheGroup {
  std::string name = "workers";
};
struct AwaitRoomAt {
  Ref<CounterProtocol> counter;
};
using WitnessProtocol = Protocol<Gone, Changed, WatchIt, WatchTheGroup, AwaitRoomAt, Fail>;

class Witness final : public Actor<Witness, WitnessProtocol> {
 public:
  explicit Witness(Names& heard) : heard_(heard) {}
  void on(WatchIt&& it, Context<Witness>& context) noexcept {
    EXPECT_TRUE(context.watch(it.counter, Gone{it.name}));
  }
  void on(AwaitRoomAt&& at, Context<Witness>& context) noexcept {
    const auto asked = context.wait_for_capacity(
        at.counter, 1min, [](Witness& self, Result<void>&& room, Context<Witness>&) noexcept {
          self.heard_.emplace_back(room ? "room" : room.error().what);
        });
    if (!asked) heard_.emplace_back("nobody tells");
  }
  void on(Gone&& gone, Context<Witness>&) noexcept { heard_.push_back(gone.who); }
  void on(WatchTheGroup&& group, Context<Witness>& context) noexcept {
    EXPECT_TRUE(context.watch_group(group.name, Changed{}));
  }
  void on(Changed&&, Context<Witness>& context) noexcept {
    heard_.push_back(std::to_string(context.members<WitnessProtocol>("workers").size()));
  }
  void on(Fail&&, Context<Witness>& context) noexcept {
    context.fail(Error{Code::corrupt, "asked to fail"});
  }

 private:
  Names& heard_;
};

// An actor of another node, as far as its refs can tell.
struct Faraway final : RemoteActor<CounterProtocol> {
  Responder<void> end;
  Responder<void> room;
  Result<void> await_end(Responder<void>&& responder) noexcept override {
    end = std::move(responder);
    return {};
  }
  Result<void> await_room(Responder<void>&& responder) noexcept override {
    room = std::move(responder);
    return {};
  }
};
struct Unwatched final : RemoteActor<CounterProtocol> {};

struct MonitorLaw : testing::Test {
  SimSystem sim;
  Names heard;
  Ref<WitnessProtocol> witness = sim.spawn<Witness>({}, std::ref(heard)).value();
  Ref<CounterProtocol> counter = sim.spawn<Counter>({.restart = Restart::transient}).value();

  template <class M>
  void tell(const auto& ref, M message) {
    ASSERT_TRUE(ref.tell(std::move(message)));
    sim.run_for(1s);
  }
};

TEST_F(MonitorLaw, TellsOfActorsOnOtherNodesAsTheirNodeDoes) {
  Faraway abroad;
  tell(witness, WatchIt{Ref<CounterProtocol>(abroad), "abroad"});
  tell(witness, AwaitRoomAt{Ref<CounterProtocol>(abroad)});
  EXPECT_EQ(heard, Names());
  abroad.room.reply();
  sim.run_for(1s);
  EXPECT_EQ(heard, Names{"room"});
  sim.run_for(10 * 24h);
  abroad.end.reply();
  sim.run_for(1s);
  EXPECT_EQ(heard, (Names{"room", "abroad"}));
  Unwatched unwatched;
  tell(witness, AwaitRoomAt{Ref<CounterProtocol>(unwatched)});
  EXPECT_EQ(heard.back(), "nobody tells");
}

TEST_F(MonitorLaw, AFormerInstanceIsNotToldOfAnActorOnAnotherNode) {
  Faraway abroad;
  tell(witness, WatchIt{Ref<CounterProtocol>(abroad), "abroad"});
  tell(witness, Fail{});
  abroad.end.reply();
  sim.run_for(1s);
  EXPECT_EQ(heard, Names());
}

TEST_F(MonitorLaw, WhoIsGoneAlreadyIsToldOfAtOnce) {
  tell(counter, Quit{});
  tell(witness, WatchIt{counter, "counter"});
  tell(witness, WatchIt{{}, "nobody"});
  EXPECT_EQ(heard, (Names{"counter", "nobody"}));
}

TEST_F(MonitorLaw, EachWatchIsToldOnceAndNoneOfAFormerInstance) {
  tell(witness, WatchIt{counter, "first"});
  tell(witness, Fail{});
  tell(witness, WatchIt{counter, "second"});
  tell(witness, WatchIt{counter, "third"});
  tell(counter, Quit{});
  EXPECT_EQ(heard, (Names{"second", "third"}));
}

// ---- groups

struct Enroll {
  std::string group;
};
struct Withdraw {
  std::string group;
};
using JoinerProtocol = Protocol<Enroll, Withdraw, Fail, Quit>;
class Joiner final : public Actor<Joiner, JoinerProtocol> {
 public:
  void on(Enroll&& join, Context<Joiner>& context) noexcept {
    const Result<void> joined = context.join(join.group);
    if (!joined) context.fail(joined.error());
  }
  void on(Withdraw&& leave, Context<Joiner>& context) noexcept { context.leave(leave.group); }
  void on(Fail&&, Context<Joiner>& context) noexcept {
    context.fail(Error{Code::corrupt, "asked to fail"});
  }
  void on(Quit&&, Context<Joiner>& context) noexcept { context.stop(); }
};

struct GroupLaw : MonitorLaw {
  using Refs = std::vector<Ref<JoinerProtocol>>;
  Refs joiners;
  GroupLaw() {
    for (int i = 0; i < 3; ++i) {
      joiners.push_back(sim.spawn<Joiner>({.restart = Restart::transient}).value());
    }
  }
  [[nodiscard]] Refs workers() const { return sim.members<JoinerProtocol>("workers"); }
};

TEST_F(GroupLaw, HoldsWhoJoinedUntilItLeavesOrEnds) {
  for (const auto& joiner : joiners) tell(joiner, Enroll{"workers"});
  tell(joiners[0], Enroll{"workers"});
  EXPECT_EQ(workers(), joiners);
  tell(joiners[0], Fail{});
  EXPECT_EQ(workers(), joiners) << "a restart changes nothing";
  tell(joiners[0], Quit{});
  tell(joiners[1], Withdraw{"workers"});
  EXPECT_EQ(workers(), Refs{joiners[2]});
  tell(joiners[1], Enroll{"workers"});
  EXPECT_EQ(workers(), (Refs{joiners[2], joiners[1]}));
}

TEST_F(GroupLaw, IsAskedForThoseThatSpeakAProtocol) {
  tell(joiners[0], Enroll{"workers"});
  EXPECT_TRUE(sim.members<CounterProtocol>("workers").empty());
  EXPECT_TRUE(sim.members<JoinerProtocol>("others").empty());
}

TEST_F(GroupLaw, WhoeverWatchesIsToldOfEachChange) {
  tell(witness, WatchTheGroup{});
  tell(joiners[0], Enroll{"workers"});
  tell(joiners[1], Enroll{"others"});
  tell(joiners[0], Quit{});
  EXPECT_EQ(heard.size(), 2U);
  tell(witness, Fail{});
  tell(joiners[1], Enroll{"workers"});
  EXPECT_EQ(heard.size(), 2U) << "the instance that watched has ended";
}

TEST_F(GroupLaw, AScopeIsListedAndWatchedAsAWhole) {
  tell(witness, WatchTheGroup{"orders/"});
  tell(joiners[0], Enroll{"orders/eu"});
  tell(joiners[1], Enroll{"orders/us/east"});
  tell(joiners[1], Enroll{"orderly"});
  EXPECT_EQ(heard.size(), 2U);
  EXPECT_EQ(sim.groups("orders/"), (Names{"orders/eu", "orders/us/east"}));
  EXPECT_EQ(sim.groups(), (Names{"orderly", "orders/eu", "orders/us/east"}));
  tell(joiners[1], Quit{});
  EXPECT_EQ(heard.size(), 3U);
  EXPECT_EQ(sim.groups("orders/"), (Names{"orders/eu"}));
  tell(joiners[0], Enroll{"orders/"});
  EXPECT_EQ(sim.snapshot()[2].restarts, 1U) << "a scope has no members of its own";
}

TEST_F(GroupLaw, HoldsThoseOnOtherNodesAsLongAsTheirNodeSays) {
  struct Elsewhere final : RemoteActor<JoinerProtocol> {};
  Elsewhere elsewhere;
  const Ref<JoinerProtocol> remote(elsewhere);
  tell(witness, WatchTheGroup{});
  tell(joiners[0], Enroll{"workers"});
  ASSERT_TRUE(sim.join("workers", {remote.any(), &protocol_tag<JoinerProtocol>}));
  EXPECT_EQ(workers(), (Refs{joiners[0], remote}));
  sim.leave("workers", remote.any());
  sim.run_for(1s);
  EXPECT_EQ(workers(), Refs{joiners[0]});
  EXPECT_EQ(heard.size(), 3U);
}

TEST_F(GroupLaw, ANameThatIsTooLongIsRefused) {
  tell(joiners[0], Enroll{std::string(65, 'x')});
  tell(joiners[0], Enroll{""});
  EXPECT_EQ(sim.snapshot()[2].restarts, 2U);
}

}  // namespace
}  // namespace aspen::actor
