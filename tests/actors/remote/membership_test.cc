// What a program learns about other nodes: their state and events, why a watch fired, and what
// happens when a node stops.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/actors/remote/node.h"
#include "tests/actors/remote/counter.h"
#include "tests/actors/remote/sim_nodes.h"

namespace aspen::remote::membership {
namespace {

using actor::EndReason;
using Kind = NodeEvent::Kind;
using State = NodeInfo::State;
using Lines = std::vector<std::string>;

struct Lost {
  EndReason reason = EndReason::unreachable;
};
struct Standby : actor::Actor<Standby, Lost> {
  Standby(CounterRef watched, std::vector<EndReason>& list) : leader(watched), reasons(list) {}
  void pre_start(actor::Context<Standby>& context) { EXPECT_TRUE(context.watch(leader, Lost{})); }
  void on(Lost lost) { reasons.push_back(lost.reason); }
  CounterRef leader;
  std::vector<EndReason>& reasons;
};

void record(Lines& lines, const NodeEvent& event) {
  if (event.kind == Kind::ready) lines.push_back("ready " + event.node);
  if (event.kind == Kind::down) lines.push_back("gone " + event.node);
}
struct Listener : actor::Actor<Listener, NodeEvent> {
  Listener(Node& own, Lines& list) : node(own), lines(list) {}
  void pre_start(actor::Context<Listener>& context) {
    EXPECT_TRUE(node.subscribe(context.self()));
    EXPECT_TRUE(node.nodes(context, [](Listener& self, Result<std::vector<NodeInfo>>&& all, auto&) {
      self.lines.push_back(std::to_string(all.value().size()) + " nodes");
    }));
  }
  void on(const NodeEvent& event) { record(lines, event); }
  Node& node;
  Lines& lines;
};

// Node a uses a counter on node c, which is in a shared group.
struct Membership : testing::Test {
  std::vector<EndReason> reasons;
  Lines lines;
  SimPrograms programs{1, 3};
  SimProgram& a = programs["a"];
  SimProgram& c = programs["c"];
  CounterRef counter;
  CounterRef there;

  void SetUp() override {
    programs.start();
    counter = c.system().spawn<Counter>({.restart = actor::Restart::transient}).value();
    ASSERT_TRUE(c.system().join("group", {counter.any(), &actor::protocol_tag<CounterProtocol>}));
    ASSERT_TRUE(c.node().expose("counter", counter));
    ASSERT_TRUE(a.node().share<CounterProtocol>("group") &&
                c.node().share<CounterProtocol>("group"));
    there = a.node().find<CounterProtocol>("counter").value();
    run_for(2s);
  }
  void run_for(Duration time) { programs.world.run_for(time); }
  void cut_a_from_c() {
    programs.network.block("a", "c");
    programs.network.block("c", "a");
  }
  void watch(SimProgram& at, const CounterRef& watched) {
    ASSERT_TRUE(at.system().spawn<Standby>({}, watched, std::ref(reasons)));
    run_for(1s);
  }
  [[nodiscard]] std::size_t members() {
    return a.system().members<CounterProtocol>("group").size();
  }
  [[nodiscard]] State state_of_c() { return a.node().nodes().value().at(2).state; }
};

TEST_F(Membership, ARefNamesItsNode) {
  EXPECT_EQ(there.node(), "c");
  EXPECT_EQ(a.system().members<CounterProtocol>("group").at(0).node(), "c");
  EXPECT_EQ(counter.node(), "");
}

TEST_F(Membership, ARemoteRefThatOutlivesItsNodeGivesErrors) {
  a.crash();
  EXPECT_EQ(there.tell(Add{1}).error().code, Code::not_found);
  EXPECT_EQ(c.system().ask(there, Sum{}).error().code, Code::not_found);
  EXPECT_EQ(there.node(), "");
}

TEST_F(Membership, NodesAreListedWithTheirState) {
  for (const NodeInfo& node : programs["b"].node().nodes().value_or(std::vector<NodeInfo>())) {
    EXPECT_EQ(node.state, State::connected);
    lines.push_back(node.name + " " + node.address + (node.self ? " self" : ""));
  }
  EXPECT_EQ(lines, (Lines{"b b:7000 self", "a a:7000", "c c:7000"}));
  c.crash();
  run_for(3s);
  EXPECT_EQ(state_of_c(), State::connecting);
  run_for(15s);
  EXPECT_EQ(state_of_c(), State::down);
  EXPECT_EQ(a.count(Kind::down), 1U);
}

TEST_F(Membership, ANodeThatOnlyOthersReachLeavesItsGroupsUntilItIsReachable) {
  ASSERT_EQ(members(), 1U);
  cut_a_from_c();
  for (const Duration wait : {15s, 120s}) {
    run_for(wait);
    EXPECT_EQ(members(), 0U);
    EXPECT_EQ(state_of_c(), State::unreachable);
    EXPECT_EQ(a.count(Kind::down), 1U);
    EXPECT_EQ(there.tell(Add{1}).error().code, Code::unavailable);
    // Its news still arrive through b.
    const CounterRef more = c.system().spawn<Counter>().value();
    ASSERT_TRUE(c.system().join("group", {more.any(), &actor::protocol_tag<CounterProtocol>}));
  }
  EXPECT_EQ(a.node().find<CounterProtocol>("counter", 1s).error().code, Code::not_found);
  EXPECT_EQ(programs["b"].count(Kind::down), 0U);
  programs.network.open_all();
  run_for(10s);
  EXPECT_EQ(members(), 3U);
  EXPECT_EQ(state_of_c(), State::connected);
  EXPECT_EQ(a.system().ask(there, Sum{}), 0);
}

TEST_F(Membership, AWatchTellsAPartitionFromAnEnd) {
  watch(a, there);
  cut_a_from_c();
  run_for(20s);
  watch(a, there);
  EXPECT_EQ(std::exchange(reasons, {}), std::vector(2, EndReason::unreachable));
  programs.network.open_all();
  run_for(10s);
  watch(a, there);
  watch(c, counter);
  EXPECT_TRUE(reasons.empty());
  ASSERT_TRUE(there.tell(Quit{}));
  run_for(1s);
  EXPECT_EQ(reasons, std::vector(2, EndReason::terminated));
}

TEST_F(Membership, TheActorsOfARestartedNodeHaveTerminated) {
  watch(a, there);
  c.start();
  run_for(3s);
  EXPECT_EQ(reasons, std::vector{EndReason::terminated});
}

TEST_F(Membership, TheActorsOfAStoppedNodeHaveTerminated) {
  watch(a, there);
  c.stop();
  EXPECT_EQ(reasons, std::vector{EndReason::terminated});
}

TEST_F(Membership, ALateSubscriberGetsThePresentStateAndThenEvents) {
  Subscription subscription =
      a.node().subscribe([this](const auto& event) { record(lines, event); });
  c.crash();
  run_for(20s);
  ASSERT_EQ(lines.size(), 3U);
  std::sort(lines.begin(), lines.begin() + 2);
  EXPECT_EQ(lines, (Lines{"ready b", "ready c", "gone c"}));
  subscription.cancel();
  c.start();
  run_for(5s);
  EXPECT_EQ(lines.size(), 3U);
}

TEST_F(Membership, AnActorThatSubscribesAtEachStartGetsEachEventOnce) {
  ASSERT_TRUE(
      a.system().spawn<Listener>({.name = "listener"}, std::ref(a.node()), std::ref(lines)));
  run_for(1s);
  ASSERT_TRUE(a.system().fail_actor(a.system().snapshot().back().id, {Code::corrupt, "a test"}));
  run_for(1s);
  EXPECT_EQ(std::ranges::count(lines, "3 nodes"), 2);
  lines.clear();
  c.crash();
  run_for(20s);
  EXPECT_EQ(lines, Lines{"gone c"});
}

// ---- a node that stops

struct LastWords : actor::Actor<LastWords, Quit> {
  explicit LastWords(CounterRef target) : counter(target) {}
  void on(Quit) {}
  void post_stop(actor::Context<LastWords>&) { EXPECT_TRUE(counter.tell(Add{1000})); }
  CounterRef counter;
};

TEST_F(Membership, ANodeThatStopsDeliversWhatWasSent) {
  ASSERT_TRUE(a.system().spawn<LastWords>({}, there));
  run_for(1s);
  programs.network.cut("a", "c");  // it has to reconnect first
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(there.tell(Add{1}));
  const Instant before = programs.world.now();
  a.stop();
  EXPECT_LT(programs.world.now() - before, 1s);
  EXPECT_EQ(c.system().ask(counter, Sum{}), 1100);
  EXPECT_TRUE(a.undelivered.empty());
}

TEST_F(Membership, ANodeThatStopsAcknowledgesWhatHasArrived) {
  ASSERT_TRUE(there.tell(Add{1}));
  programs.run_until([this] { return c.system().ask(counter, Sum{}) == 1; }, 1s);
  c.stop();
  run_for(20s);
  EXPECT_TRUE(a.undelivered.empty());
}

TEST_F(Membership, ANodeThatStopsReportsWhatIsLeftAfterLinger) {
  cut_a_from_c();
  ASSERT_TRUE(there.tell(Add{1}));
  const Instant before = programs.world.now();
  a.stop();
  EXPECT_GE(programs.world.now() - before, a.options.linger);
  EXPECT_LT(programs.world.now() - before, a.options.linger + 200ms);
  EXPECT_EQ(a.undelivered.size(), 1U);
}

// ---- why nothing is found

TEST_F(Membership, AWrongSecretFailsALookupAtOnce) {
  c.setup.secret = "another";
  c.start();
  const Instant before = programs.world.now();
  const Error error = c.node().find<CounterProtocol>("counter", 1min).error();
  EXPECT_LT(programs.world.now() - before, 500ms);
  EXPECT_EQ(error.code, Code::unauthenticated);
  EXPECT_EQ(std::string(error.what).find("--"), std::string::npos) << error.what;
}

TEST_F(Membership, ALookupSaysThatNoPeerIsReachable) {
  c.options.peers = {"nobody:7000"};
  c.options.address = "c:7001";
  c.start();
  const Error error = c.node().find<CounterProtocol>("counter").error();
  EXPECT_EQ(error.code, Code::not_found);
  EXPECT_NE(std::string(error.what).find("cannot connect"), std::string::npos) << error.what;
}

}  // namespace
}  // namespace aspen::remote::membership
