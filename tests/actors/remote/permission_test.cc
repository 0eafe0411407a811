// Whom a node may dial, and whom it admits without a secret.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/actors/remote/counter.h"
#include "tests/actors/remote/sim_nodes.h"

namespace aspen::remote::permission {
namespace {

using Kind = NodeEvent::Kind;

Node::MakeStream handing_over(std::unique_ptr<Stream> stream) {
  return [held = std::make_shared<std::unique_ptr<Stream>>(std::move(stream))] {
    return Result<std::unique_ptr<Stream>>(std::move(*held));
  };
}

// Links two programs by a stream that both bring, as over ssh.
class Tunnel final : public ListenerSink {
 public:
  Tunnel(SimPrograms& programs, const std::string& from, const std::string& to)
      : to_(programs[to]), listener_(programs.network.host(to).listen(to + ":22", *this).value()) {
    auto stream = programs.network.host(from).connect(to + ":22").value();
    EXPECT_TRUE(programs[from].node().connect(handing_over(std::move(stream))));
    programs.world.run_for(2s);
  }
  void on_accept(std::unique_ptr<Stream> stream) override {
    EXPECT_TRUE(to_.node().accept(handing_over(std::move(stream))));
  }

 private:
  SimProgram& to_;
  std::unique_ptr<Listener> listener_;
};

void expect_only_the_stream_is_used(const std::string& address, DiscoveryMode discovery) {
  SCOPED_TRACE("address '" + address + "', mode " + std::to_string(static_cast<int>(discovery)));
  SimPrograms programs(1, 3);
  SimProgram& client = programs["c"];
  client.options.address = address;
  client.options.peers = {};
  client.options.discovery = discovery;
  programs.start();
  programs.world.run_for(5s);
  ASSERT_TRUE(
      programs["a"].node().expose("counter", programs["a"].system().spawn<Counter>().value()));
  const std::uint64_t before = programs.network.connections();
  { const Tunnel tunnel(programs, "c", "a"); }
  const CounterRef counter = client.node().find<CounterProtocol>("counter").value();
  programs.world.run_for(30s);
  programs.network.cut("a", "c");
  ASSERT_TRUE(counter.tell(Add{7}));
  programs.world.run_for(5s);
  EXPECT_EQ(programs.network.connections(), before + 1);
  EXPECT_EQ(programs["b"].node().nodes().value().size(), 2U);
  EXPECT_EQ(client.node().nodes().value().size(), 2U);
  { const Tunnel next(programs, "c", "a"); }
  EXPECT_EQ(client.system().ask(counter, Sum{}).value(), 7) << "it has waited for the next stream";
}

TEST(DialPermission, NobodyDialsWhatItLearnedThroughABroughtStream) {
  for (const char* address : {"", "c:7000"}) {
    expect_only_the_stream_is_used(address, DiscoveryMode::automatic);
    expect_only_the_stream_is_used(address, DiscoveryMode::transitive);
    expect_only_the_stream_is_used(address, DiscoveryMode::direct);
  }
}

TEST(DialPermission, ANodeOfTheSameClusterIsDialledWhenItsStreamEnds) {
  SimPrograms programs(2, 3);
  programs["b"].start();
  programs["c"].start();
  { const Tunnel tunnel(programs, "b", "c"); }
  programs["a"].start();
  programs.world.run_for(10s);
  programs.network.cut("b", "c");
  programs.world.run_for(5s);
  EXPECT_EQ(programs["b"].count(Kind::ready, "c"), 2U);
}

TEST(DialPermission, DirectModeHoldsAmongTransitiveNodes) {
  SimPrograms programs(3, 4);
  programs["c"].options.discovery = DiscoveryMode::direct;
  programs["d"].options.peers = {"c:7000", "a:7000"};
  programs.start();
  programs.world.run_for(30s);
  EXPECT_EQ(programs["c"].count(Kind::authenticated, "b"), 0U);
  EXPECT_EQ(programs["b"].node().nodes().value().size(), 3U) << "a, b and d";
  for (const char* other : {"a", "d"}) {
    programs.network.cut("c", other);
    programs.world.run_for(2s);
    EXPECT_EQ(programs["c"].count(Kind::ready, other), 2U)
        << "the node that lists the peer redials";
  }
}

TEST(DialPermission, ANodeThatRestartsInDirectModeIsLeftAlone) {
  SimPrograms programs(4, 3);
  programs.start();
  programs.world.run_for(5s);
  programs["c"].options.discovery = DiscoveryMode::direct;
  programs["c"].start();
  programs["c"].events.clear();
  programs.world.run_for(15s);
  const std::uint64_t settled = programs.network.connections();
  programs.world.run_for(60s);
  EXPECT_EQ(programs.network.connections(), settled);
  EXPECT_EQ(programs["c"].count(Kind::ready, "a"), 1U);
  EXPECT_EQ(programs["c"].count(Kind::ready, "b"), 0U);
}

TEST(DialPermission, ANodeBehindATunnelSaysWhyItDialsNoOther) {
  SimPrograms programs(6, 3);
  programs["a"].options.name = "localhost";
  programs["a"].options.address = "localhost:7000";
  programs["b"].options.peers = programs["c"].options.peers = {"localhost:7000"};
  programs["c"].options.address = {};
  programs.start();
  programs.world.run_for(60s);
  EXPECT_EQ(programs["c"].count(Kind::ready, "localhost"), 1U);
  EXPECT_EQ(programs["c"].count(Kind::authenticated, "b"), 0U);
  EXPECT_EQ(programs["c"].count(Kind::refused, "b"), 1U);
}

// The members a, b and d, and the client c without an address, which lists a.
struct LearnedAddress : testing::Test, ListenerSink {
  LearnedAddress() {
    client.options.address = {};
    client.setup.on_log = [this](const std::string& line) {
      if (line.find("is not dialled") != std::string::npos) logged.push_back(line);
    };
  }
  // b advertises an address at which this test listens. The client lists b by an alias, which
  // refuses it until admit().
  void list_b_by_a_late_alias() {
    programs["b"].options.address = "open:7000";
    programs["b"].options.listen_address = "b:7000";
    listener = programs.network.host("open").listen("open:7000", *this).value();
    client.options.peers.emplace_back("b:7000");
    programs.network.reject("c", "b");
  }
  void on_accept(std::unique_ptr<Stream> stream) override {
    if (stream->peer_address().starts_with("c:")) ++bypasses;
  }
  bool becomes_ready(const std::string& node, std::size_t times = 1) {
    const auto ready = [&] { return client.count(Kind::ready, node) == times; };
    return programs.run_until(ready, 10s) < 10s;
  }

  std::vector<std::string> logged;
  SimPrograms programs{7, 4};
  SimProgram& client = programs["c"];
  std::unique_ptr<Listener> listener;
  int bypasses = 0;
};

TEST_F(LearnedAddress, IsNotDialledBesideATunnelThatComesUpLate) {
  list_b_by_a_late_alias();
  programs.start();
  programs.world.run_for(3s);
  EXPECT_EQ(logged.size(), 2U) << "b and d, before a request would time out";
  programs.world.run_for(60s);
  const auto found = client.node().find<CounterProtocol>("counter@b");
  ASSERT_FALSE(found);
  EXPECT_NE(std::string(found.error().what).find("b:7000 may be a tunnel"), std::string::npos);
  programs.network.admit("c", "b");
  EXPECT_TRUE(becomes_ready("b"));
  programs.network.cut("c", "b");
  EXPECT_TRUE(becomes_ready("b", 2));
  EXPECT_EQ(bypasses, 0);
  EXPECT_EQ(client.count(Kind::authenticated, "d"), 0U);
  EXPECT_EQ(logged.size(), 2U);
}

TEST_F(LearnedAddress, IsDialledOnRequest) {
  list_b_by_a_late_alias();
  client.options.discovery = DiscoveryMode::transitive;
  programs.start();
  EXPECT_TRUE(becomes_ready("d"));
  programs.world.run_for(30s);
  EXPECT_GT(bypasses, 0);
  EXPECT_TRUE(logged.empty());
}

TEST_F(LearnedAddress, IsDialledByAMemberWithADeadSeed) {
  client.options.address = "c:7000";
  client.options.peers.emplace_back("nobody:7000");
  programs.network.reject("d", "c");
  programs.start();
  EXPECT_TRUE(becomes_ready("d"));
}

TEST_F(LearnedAddress, IsDialledOnlyWhileEveryPinnedPeerIsConnected) {
  client.options.peers.emplace_back("b:7000");
  client.options.pinned_peers = {"b:7000"};
  programs.network.reject("c", "b");
  programs.start();
  programs.world.run_for(60s);
  EXPECT_EQ(client.count(Kind::authenticated, "d"), 0U);
  programs.network.admit("c", "b");
  EXPECT_TRUE(becomes_ready("b"));
  EXPECT_TRUE(becomes_ready("d"));
  programs["b"].crash();
  programs["b"].options.address = "open:7000";
  programs["b"].options.listen_address = "b:7001";
  listener = programs.network.host("open").listen("open:7000", *this).value();
  programs["b"].start();
  programs.world.run_for(60s);
  EXPECT_EQ(bypasses, 0) << "the pinned peer has moved";
  EXPECT_EQ(client.count(Kind::disconnected, "d"), 0U);
}

TEST_F(LearnedAddress, IsDialledOnceEverySeedIsKnownAndAfterTheirEnd) {
  client.options.peers.emplace_back("b:7000");
  for (const char* name : {"a", "c", "d"}) programs[name].start();
  programs.world.run_for(60s);
  EXPECT_EQ(client.count(Kind::authenticated, "d"), 0U);
  programs.network.reject("c", "b");  // the client only hears of it
  programs["b"].start();
  EXPECT_TRUE(becomes_ready("d"));
  programs["a"].crash();
  programs["b"].crash();
  programs.world.run_for(forgotten_after + 60s);
  EXPECT_EQ(client.count(Kind::disconnected, "d"), 0U);
  programs.network.cut("c", "d");
  EXPECT_TRUE(becomes_ready("d", 2));
}

TEST_F(LearnedAddress, IsNotReportedWhileASeedIsOnlySlow) {
  client.options.peers.emplace_back("b:7000");
  for (const char* name : {"a", "c", "d"}) programs[name].start();
  programs.world.run_for(1s);
  programs["b"].start();
  EXPECT_TRUE(becomes_ready("d"));
  programs.world.run_for(30s);
  EXPECT_TRUE(logged.empty());
}

TEST(Credentials, ANodeWithoutAnyStaysOnLoopback) {
  SimPrograms programs(5, 1);
  SimProgram& node = programs["a"];
  const auto start = [&node](const std::string& address, const std::string& peer) {
    node.options.address = address;
    node.options.peers = {peer};
    const Result<void> started = node.try_start();
    return started ? Code::ok : started.error().code;
  };
  for (const std::string& blank : {std::string(), std::string(" \n"), std::string(20, '\0')}) {
    node.setup.secret = blank;
    for (const char* beyond : {"a:7000", "10.0.0.1:7000", "127.0.0.1.example.com:7000"}) {
      EXPECT_EQ(start(beyond, "127.0.0.1:7001"), Code::invalid_argument) << beyond;
      EXPECT_EQ(start("", beyond), Code::invalid_argument) << beyond;
    }
  }
  node.options.listen_address = ":7000";
  EXPECT_EQ(start("127.0.0.1:7000", "[::1]:7001"), Code::invalid_argument);
  node.options.listen_address = "";
  EXPECT_EQ(start("127.0.0.1:7000", "[::1]:7001"), Code::ok);
  node.options.insecure_peers = true;
  EXPECT_EQ(start("a:7000", "b:7000"), Code::ok);
}

}  // namespace
}  // namespace aspen::remote::permission
