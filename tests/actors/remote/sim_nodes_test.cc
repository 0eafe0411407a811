// What tests of programs rely on: links that are cut and heal, nodes that crash and start again,
// and a seed that replays.
#include "node/actors/remote/sim_nodes.h"

#include <gtest/gtest.h>

#include <chrono>

#include "tests/actors/remote/counter.h"

namespace aspen::remote {
namespace {

using namespace std::chrono_literals;

void serve(SimNode& node) {
  ASSERT_TRUE(node.node().expose("counter", node.system().spawn<Counter>().value()));
}

struct SimNodesLaw : testing::Test {
  SimNodes nodes{{.seed = 3}};
  SimNode& a = nodes.add("a", {.program = serve});
  SimNode& b = nodes.add("b");

  [[nodiscard]] CounterRef find() { return b.node().find<CounterProtocol>("counter").value(); }
  [[nodiscard]] std::vector<int> added() {
    const auto own = a.node().find<CounterProtocol>("counter").value();
    return a.system().ask(own, All{}).value();
  }
};

TEST_F(SimNodesLaw, NothingPassesACutLinkAndAllOfItArrivesOnceThatHasHealed) {
  const CounterRef counter = find();
  ASSERT_TRUE(counter.tell(Add{1}));
  nodes.run_for(1s);
  nodes.cut("b", "a");
  ASSERT_TRUE(counter.tell(Add{2}));
  nodes.run_for(5s);
  EXPECT_EQ(added(), std::vector<int>{1});
  nodes.heal();
  EXPECT_LT(nodes.run_until([&] { return added().size() == 2; }, 5s), 5s);
  nodes.run_for(1s);
  EXPECT_EQ(added(), (std::vector<int>{1, 2}));
}

TEST_F(SimNodesLaw, OthersAreNotCutOff) {
  SimNode& c = nodes.add("c");
  nodes.cut("a", "b");
  const auto counter = c.node().find<CounterProtocol>("counter");
  ASSERT_TRUE(counter.has_value());
  EXPECT_TRUE(c.system().ask(*counter, Sum{}).has_value());
}

TEST_F(SimNodesLaw, ANodeThatStartsAgainDoesWhatItDidFirst) {
  const CounterRef former = find();
  nodes.crash("a");
  EXPECT_FALSE(a.running());
  nodes.run_for(1s);
  nodes.restart("a");
  nodes.run_for(1s);
  const CounterRef next = find();
  EXPECT_NE(former, next);
  ASSERT_TRUE(next.tell(Add{5}));
  EXPECT_EQ(b.system().ask(next, Sum{}).value_or(0), 5);
}

// How many bytes have arrived at each millisecond, over a link that breaks and heals.
std::vector<std::size_t> trace_of(std::uint64_t seed) {
  SimNodes nodes({.seed = seed});
  nodes.add("a", {.program = serve});
  SimNode& b = nodes.add("b");
  const CounterRef counter = b.node().find<CounterProtocol>("counter").value();
  std::vector<std::size_t> trace;
  for (int i = 0; i < 200; ++i) {
    EXPECT_TRUE(counter.tell(Add{i}));
    if (i % 50 == 20) nodes.cut("a", "b");
    if (i % 50 == 30) nodes.heal();
    nodes.run_for(1ms);
    trace.push_back(nodes.network().bytes_delivered());
  }
  return trace;
}

TEST(SimNodesSeed, ReplaysARunAndAnotherOneIsAnotherRun) {
  EXPECT_EQ(trace_of(5), trace_of(5));
  EXPECT_NE(trace_of(5), trace_of(6));
}

}  // namespace
}  // namespace aspen::remote
