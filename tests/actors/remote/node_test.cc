// What programs do with actors on other nodes, on a simulated network.
#include "node/actors/remote/node.h"

#include <gtest/gtest.h>

#include "node/actors/runtime/scatter_gather.h"
#include "tests/actors/remote/counter.h"
#include "tests/actors/remote/sim_nodes.h"

namespace aspen::remote {
namespace {

using actor::Context;
using Refs = std::vector<CounterRef>;

struct TwoNodes : testing::Test {
  SimPrograms programs{1};
  SimProgram& a = programs["a"];
  SimProgram& b = programs["b"];
  CounterRef counter;  // on b

  void SetUp() override {
    programs.start();
    counter = b.system().spawn<Counter>({.restart = actor::Restart::transient}).value();
    ASSERT_TRUE(b.node().expose("counter", counter));
  }
  [[nodiscard]] CounterRef find(const std::string& name = "counter") {
    const auto found = a.node().find<CounterProtocol>(name);
    EXPECT_TRUE(found.has_value());
    return found.value_or(CounterRef());
  }
  [[nodiscard]] Code why_not(const std::string& name) {
    const auto found = a.node().find<CounterProtocol>(name, 1s);
    return found ? Code::ok : found.error().code;
  }
};

TEST_F(TwoNodes, TheCounterCountsOnAnotherNodeWithoutAChange) {
  const CounterRef there = find();
  EXPECT_TRUE(there.remote());
  ASSERT_TRUE(there.tell(Add{42}));
  EXPECT_EQ(a.system().ask(there, Sum{}).value_or(0), 42);
  EXPECT_EQ(b.system().ask(counter, Sum{}).value_or(0), 42);
}

// ---- finding

TEST_F(TwoNodes, WhoLooksForAnActorWaitsUntilItIsThere) {
  programs.world.schedule(programs.world.now() + 3s, [this] {
    EXPECT_TRUE(b.node().expose("later", b.system().spawn<Counter>().value()));
  });
  EXPECT_TRUE(a.node().find<CounterProtocol>("later", 5s).has_value());
  EXPECT_EQ(why_not("never"), Code::not_found);
}

TEST_F(TwoNodes, ANameLeadsToOneActorAndIsFreeWhenThatHasEnded) {
  const CounterRef former = find();
  EXPECT_EQ(b.node().expose("counter", b.system().spawn<Counter>().value()).error().code,
            Code::already_exists);
  ASSERT_TRUE(former.tell(Quit{}));
  programs.world.run_for(1s);
  EXPECT_EQ(why_not("counter"), Code::not_found);
  ASSERT_TRUE(b.node().expose("counter", b.system().spawn<Counter>().value()));
  const CounterRef next = find();
  EXPECT_NE(former, next);
  EXPECT_EQ(a.system().ask(former, Sum{}).error().code, Code::not_found);
  EXPECT_EQ(a.system().ask(next, Sum{}).value_or(-1), 0);
}

TEST_F(TwoNodes, ANodeIsNamedBehindTheActor) {
  const CounterRef own = a.system().spawn<Counter>().value();
  ASSERT_TRUE(a.node().expose("counter", own));
  EXPECT_EQ(find("counter"), own);
  EXPECT_TRUE(find("counter@b").remote());
  EXPECT_EQ(why_not("counter@c"), Code::not_found);
}

struct Seek {};
struct Seeker : actor::Actor<Seeker, Seek> {
  Seeker(Node& its_node, int& sum) : node(its_node), found_sum(sum) {}
  Node& node;
  int& found_sum;
  void on(Seek, Context<Seeker>& context) {
    const auto asked = node.find<CounterProtocol>(
        context, "counter", 5s, [](Seeker&, Result<CounterRef>&& found, Context<Seeker>& own) {
          ASSERT_TRUE(found.has_value());
          EXPECT_TRUE(own.ask(*found, Sum{}, 1s, [](Seeker& self, Result<int>&& sum, auto&) {
            self.found_sum = sum.value_or(-1);
          }));
        });
    EXPECT_TRUE(asked);
  }
};

TEST_F(TwoNodes, AnActorLooksAndAsksWithoutBlocking) {
  int sum = 0;
  ASSERT_TRUE(counter.tell(Add{5}));
  ASSERT_TRUE(a.system().spawn<Seeker>({}, std::ref(a.node()), std::ref(sum))->tell(Seek{}));
  programs.world.run_for(2s);
  EXPECT_EQ(sum, 5);
}

// ---- messages that are not meant

namespace other {
struct Add {
  std::string by;
};
struct Subtract {
  int by;
};
}  // namespace other

TEST_F(TwoNodes, AMessageWithOtherFieldsFailsVisibly) {
  const auto found = a.node().find<actor::Protocol<other::Add, other::Subtract, Sum>>("counter");
  ASSERT_TRUE(found.has_value());
  ASSERT_TRUE(found->tell(other::Add{"5"}));
  ASSERT_TRUE(found->tell(other::Subtract{5}));
  EXPECT_EQ(a.system().ask(*found, Sum{}).value_or(-1), 0);
  ASSERT_EQ(a.undelivered.size(), 2U);
  EXPECT_EQ(a.undelivered[0].what.message, "Add");
  EXPECT_EQ(a.undelivered[0].what.error.code, Code::unsupported);
  EXPECT_NE(std::string(a.undelivered[0].what.error.what).find("other fields"), std::string::npos);
  EXPECT_NE(std::string(a.undelivered[1].what.error.what).find("no message of this name"),
            std::string::npos);
}

TEST_F(TwoNodes, AnActorThatSpeaksNothingOfAProtocolIsNotFoundForIt) {
  const auto found = a.node().find<actor::Protocol<other::Subtract>>("counter", 1s);
  ASSERT_FALSE(found.has_value());
  EXPECT_EQ(found.error().code, Code::failed_precondition);
}

// ---- refs that travel

struct Deposit {
  CounterRef to;
  int amount;
};
struct Last {
  using Reply = CounterRef;
};
struct Bank : actor::Actor<Bank, Deposit, Last> {
  CounterRef last;
  void on(Deposit deposit) {
    last = deposit.to;
    ASSERT_TRUE(last.tell(Add{deposit.amount}));
  }
  CounterRef on(Last) { return last; }
};

TEST_F(TwoNodes, ARefThatTravelsLeadsToTheSameActor) {
  ASSERT_TRUE(b.node().expose("bank", b.system().spawn<Bank>().value()));
  const auto bank = a.node().find<actor::ProtocolOf<Bank>>("bank");
  ASSERT_TRUE(bank.has_value());
  // One of this node comes back as it is, and one of the other node is a local one there.
  const CounterRef own = a.system().spawn<Counter>().value();
  ASSERT_TRUE(bank->tell(Deposit{own, 3}));
  EXPECT_EQ(a.system().ask(*bank, Last{}).value_or(CounterRef()), own);
  EXPECT_EQ(a.system().ask(own, Sum{}).value_or(0), 3);
  ASSERT_TRUE(bank->tell(Deposit{find(), 4}));
  EXPECT_EQ(a.system().ask(*bank, Last{}).value_or(CounterRef()), find());
  EXPECT_EQ(b.system().ask(counter, Sum{}).value_or(0), 4);
}

TEST(ThreeNodes, ARefFromAFriendLeadsToAThirdNode) {
  SimPrograms programs(2, 3);
  programs.start();
  SimProgram& a = programs["a"];
  const CounterRef counter = programs["c"].system().spawn<Counter>().value();
  ASSERT_TRUE(programs["c"].node().expose("counter", counter));
  ASSERT_TRUE(programs["b"].node().expose("bank", programs["b"].system().spawn<Bank>().value()));
  const auto bank = a.node().find<actor::ProtocolOf<Bank>>("bank");
  const auto there = a.node().find<CounterProtocol>("counter");
  ASSERT_TRUE(bank && there);
  ASSERT_TRUE(bank->tell(Deposit{*there, 5}));
  programs.world.run_for(1s);
  EXPECT_EQ(a.system().ask(*there, Sum{}).value_or(0), 5);
}

// ---- monitors and groups

struct Gone {};
struct Changed {};
struct Witnessed : actor::Actor<Witnessed, CounterRef, Gone, Changed> {
  Witnessed(int& ends, int& changes) : ended(ends), changed(changes) {}
  int& ended;
  int& changed;
  void pre_start(Context<Witnessed>& context) { EXPECT_TRUE(context.watch_group("kv", Changed{})); }
  void on(CounterRef who, Context<Witnessed>& context) { EXPECT_TRUE(context.watch(who, Gone{})); }
  void on(Gone) { ++ended; }
  void on(Changed) { ++changed; }
};

TEST_F(TwoNodes, WhoWatchesIsToldOfTheEndOfAnActorAndOfItsNode) {
  int ended = 0;
  int changed = 0;
  const auto witness = a.system().spawn<Witnessed>({}, std::ref(ended), std::ref(changed)).value();
  ASSERT_TRUE(b.node().expose("other", b.system().spawn<Counter>().value()));
  ASSERT_TRUE(witness.tell(find()));
  ASSERT_TRUE(witness.tell(find("other")));
  programs.world.run_for(1s);
  EXPECT_EQ(ended, 0);
  ASSERT_TRUE(counter.tell(Quit{}));
  programs.world.run_for(100ms);
  EXPECT_EQ(ended, 1);
  ASSERT_TRUE(witness.tell(find("other")));
  b.crash();
  programs.world.run_for(15s);
  EXPECT_EQ(ended, 3);
}

TEST_F(TwoNodes, ASharedGroupHasTheSameMembersOnAllNodes) {
  int ended = 0;
  int changed = 0;
  ASSERT_TRUE(a.system().spawn<Witnessed>({}, std::ref(ended), std::ref(changed)));
  const CounterRef own = a.system().spawn<Counter>().value();
  const auto join = [](SimProgram& at, const CounterRef& who) {
    EXPECT_TRUE(at.system().join("kv", {who.any(), &actor::protocol_tag<CounterProtocol>}));
  };
  join(b, counter);
  ASSERT_TRUE(b.node().share<CounterProtocol>("kv"));
  programs.world.run_for(1s);
  EXPECT_EQ(a.system().members<CounterProtocol>("kv"), Refs()) << "it is not shared here";
  ASSERT_TRUE(a.node().share<CounterProtocol>("kv"));
  join(a, own);
  programs.world.run_for(1s);
  EXPECT_EQ(a.system().members<CounterProtocol>("kv").size(), 2U);
  EXPECT_EQ(b.system().members<CounterProtocol>("kv").size(), 2U);
  EXPECT_EQ(changed, 2);
  for (const CounterRef& each : a.system().members<CounterProtocol>("kv")) {
    ASSERT_TRUE(each.tell(Add{1}));
  }
  EXPECT_EQ(a.system().ask(find(), Sum{}).value_or(0), 1);
  ASSERT_TRUE(counter.tell(Quit{}));
  programs.world.run_for(1s);
  EXPECT_EQ(a.system().members<CounterProtocol>("kv"), Refs{own});
  b.crash();
  programs.world.run_for(15s);
  EXPECT_EQ(a.system().members<CounterProtocol>("kv"), Refs{own});
}

// ---- who is linked with whom

TEST(Discovery, WhoIsMetTellsOfItsPeersAndAllGetConnected) {
  SimPrograms programs(3, 5);
  programs.start();
  programs.world.run_for(3s);
  for (auto& [name, program] : programs.all()) {
    for (auto& [other, ignored] : programs.all()) {
      const std::size_t ready = program->count(NodeEvent::Kind::ready, other);
      EXPECT_EQ(ready, name == other ? 0U : 1U) << name << " and " << other;
    }
  }
}

TEST(Discovery, ADirectNodeIsLinkedWithItsPeersAlone) {
  SimPrograms programs(4, 3);
  for (auto& [name, program] : programs.all()) program->options.discovery = DiscoveryMode::direct;
  programs.start();
  programs.world.run_for(5s);
  EXPECT_EQ(programs["a"].count(NodeEvent::Kind::ready), 2U);
  EXPECT_EQ(programs["b"].count(NodeEvent::Kind::ready, "a"), 1U);
  EXPECT_EQ(programs["b"].count(NodeEvent::Kind::ready, "c"), 0U);
}

TEST(Discovery, EventsTellOfANodesWholeVisit) {
  SimPrograms programs(5);
  programs.start();
  programs.world.run_for(1s);
  programs["b"].crash();
  programs.world.run_for(15s);
  programs["b"].start();
  programs.world.run_for(5s);
  std::vector<NodeEvent::Kind> kinds;
  for (const NodeEvent& event : programs["a"].events) {
    const bool said = !kinds.empty() && kinds.back() == event.kind;  // one proof for each stream
    if (event.node == "b" && event.kind != NodeEvent::Kind::opened && !said) {
      kinds.push_back(event.kind);
    }
  }
  using Of = NodeEvent::Kind;
  const std::vector<Of> visit{Of::authenticated, Of::ready,         Of::disconnected,
                              Of::down,          Of::authenticated, Of::ready};
  std::erase(kinds, Of::refused);  // dials that nobody took
  EXPECT_EQ(kinds, visit);
}

TEST(Discovery, WhoDoesNotKnowTheSecretIsRefusedAndHearsWhy) {
  SimPrograms programs(6);
  programs["b"].setup.secret = "another";
  programs.start();
  programs.world.run_for(2s);
  EXPECT_EQ(programs["a"].count(NodeEvent::Kind::ready), 0U);
  EXPECT_GT(programs["b"].count(NodeEvent::Kind::refused), 0U);
}

// Gives the streams that come to it to a node, as a program does that has its own way to get them.
struct Door final : ListenerSink {
  explicit Door(Node& its_node) : node(its_node) {}
  Node& node;
  void on_accept(std::unique_ptr<Stream> stream) override {
    const auto kept = std::make_shared<std::unique_ptr<Stream>>(std::move(stream));
    EXPECT_TRUE(
        node.accept([kept]() -> Result<std::unique_ptr<Stream>> { return std::move(*kept); }));
  }
};

TEST(Discovery, AStreamThatTheProgramBringsIsALinkAndTheNextOneGoesOn) {
  SimPrograms programs(8);
  SimProgram& a = programs["a"];
  SimProgram& b = programs["b"];
  b.options.address = {};
  b.options.peers = {};
  programs.start();
  const CounterRef counter = b.system().spawn<Counter>().value();
  ASSERT_TRUE(b.node().expose("counter", counter));
  Door door(b.node());
  const auto listener = programs.network.host("b").listen("b:9", door);
  const auto bring = [&] {
    EXPECT_TRUE(a.node().connect([&] { return programs.network.host("a").connect("b:9"); }));
  };
  bring();
  const auto there = a.node().find<CounterProtocol>("counter");
  ASSERT_TRUE(there.has_value());
  ASSERT_TRUE(there->tell(Add{1}));
  programs.network.cut("a", "b");
  programs.world.run_for(1s);
  EXPECT_EQ(a.count(NodeEvent::Kind::disconnected, "b"), 1U);
  EXPECT_EQ(b.count(NodeEvent::Kind::disconnected, "a"), 1U);
  ASSERT_TRUE(there->tell(Add{2}));
  bring();
  programs.world.run_for(1s);
  EXPECT_EQ(b.system().ask(counter, All{}).value_or(std::vector<int>()), (std::vector<int>{1, 2}));
  EXPECT_EQ(a.count(NodeEvent::Kind::down), 0U);
}

TEST(Discovery, BadOptionsAreRefusedWithWords) {
  SimPrograms programs(7);
  SimProgram& a = programs["a"];
  a.options.address = "nowhere";
  EXPECT_EQ(a.try_start().error().code, Code::invalid_argument);
  a.options.address = "a:7000";
  a.options.name = "a@b";
  EXPECT_EQ(a.try_start().error().code, Code::invalid_argument);
  a.options.name = "a";
  a.options.peers = {"b"};
  EXPECT_EQ(a.try_start().error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace aspen::remote
