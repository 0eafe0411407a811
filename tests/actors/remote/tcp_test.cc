// The same over TCP on loopback, with threads: a thread for the network and one for the actors.
// Laws that delivery_test.cc and node_test.cc have for the simulator have the same names here.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/detail/thread_gate.h"
#include "node/actors/tcp_node/tcp_node.h"
#include "node/base/assert.h"
#include "tests/actors/remote/counter.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"

namespace aspen::remote {
namespace {

using namespace std::chrono_literals;
using actor::Context;
using net::TcpNode;

std::string free_address() {
  return "127.0.0.1:" + std::to_string(support::free_port());
}

std::unique_ptr<TcpNode> start_node(const std::string& name, const std::string& address,
                                    const std::string& peer = {}, NodeOptions others = {}) {
  net::TcpNodeOptions options{.name = name, .address = address, .secret = "0123456789abcdef"};
  if (!peer.empty()) options.peers = {peer};
  options.node = std::move(others);
  options.system.workers = 2;
  auto node = TcpNode::start(std::move(options));
  EXPECT_TRUE(node.has_value());
  return node ? *std::move(node) : nullptr;
}

struct Flood {
  using Reply = std::vector<int>;  // what the counter has heard
  CounterRef to;
  int count = 0;
};
// Tells the numbers from 1 on, as there is room, and asks for them.
struct Flooder : actor::Actor<Flooder, Flood> {
  Flood flood;
  int sent = 0;
  actor::Responder<std::vector<int>> done;
  void on(Flood wanted, actor::Responder<std::vector<int>> responder, Context<Flooder>& context) {
    flood = wanted;
    done = std::move(responder);
    pour(context);
  }
  [[nodiscard]] bool ask(Context<Flooder>& context) {
    const auto asked = context.ask(flood.to, All{}, 100s,
                                   [](Flooder& self, Result<std::vector<int>>&& all, auto&) {
                                     self.done.reply(std::move(all));
                                   });
    return asked.has_value();
  }
  void pour(Context<Flooder>& context) {
    while (sent < flood.count && flood.to.tell(Add{sent + 1})) ++sent;
    if (sent == flood.count && ask(context)) return;
    const auto waits = context.wait_for_capacity(
        flood.to, 10s,
        [](Flooder& self, Result<void>&&, Context<Flooder>& own) { self.pour(own); });
    if (!waits) context.fail(waits.error());
  }
};

struct TcpNodes : testing::Test {
  std::atomic<int> cuts{0};            // as `here` sees them
  std::atomic<std::uint64_t> lost{0};  // messages that were reported there
  std::string address = free_address();
  std::unique_ptr<TcpNode> there = start_node("there", address);
  std::unique_ptr<TcpNode> here = start_node("here", free_address(), address, watched());
  CounterRef counter;  // there
  CounterRef found;    // the same for `here`

  [[nodiscard]] NodeOptions watched() {
    NodeOptions options;
    options.on_event = [this](const NodeEvent& event) {
      if (event.kind == NodeEvent::Kind::disconnected) ++cuts;
    };
    options.on_undelivered = [this](const UndeliveredEvent& note) { lost += note.what.count; };
    return options;
  }
  void expose_counter(actor::ChildOptions options = {}) {
    options.worker = 1;
    counter = there->system().spawn<Counter>(std::move(options)).value();
    ASSERT_TRUE(there->expose("counter", counter));
  }
  void find_counter() {
    const auto seen = here->find<CounterProtocol>("counter", 10s);
    ASSERT_TRUE(seen.has_value());
    found = *seen;
  }
  [[nodiscard]] Result<std::vector<int>> flood(int count) {
    const auto flooder = here->system().spawn<Flooder>({.worker = 1}).value();
    return here->system().ask(flooder, Flood{found, count}, 200s);
  }
};

TEST_F(TcpNodes, AMillionMessagesComeOnceAndInOrder) {
  expose_counter();
  find_counter();
  const auto all = flood(1'000'000);
  ASSERT_TRUE(all.has_value());
  EXPECT_TRUE(*all == up_to(1'000'000)) << all->size();
}

// The mailbox is full nearly always.
TEST_F(TcpNodes, AFullMailboxHoldsBackItsSendersAndLosesNothing) {
  expose_counter({.mailbox_capacity = 16});
  find_counter();
  EXPECT_EQ(flood(5000).value_or(std::vector<int>()), up_to(5000));
}

// The actor that has all connections of a node is started anew.
void break_links(TcpNode& node) {
  for (const actor::ActorStats& line : node.system().snapshot()) {
    if (line.name != "remote-links") continue;
    ASSERT_TRUE(node.system().fail_actor(line.id, {Code::corrupt, "a test"}));
  }
}

TEST_F(TcpNodes, NothingIsLostOrRepeatedAndOrderIsKeptWhenLinksBreak) {
  expose_counter();
  find_counter();
  const auto other = there->system().spawn<Counter>({.worker = 1}).value();
  const auto pass_time = [&] { EXPECT_TRUE(there->system().ask(other, Sum{})); };
  // Again while the mailbox is full.
  const auto insist = [&](const auto& send) {
    auto done = send();
    for (; !done && done.error().code == Code::overloaded; done = send()) pass_time();
    EXPECT_TRUE(done.has_value()) << to_string(done ? Code::ok : done.error().code);
    return done;
  };
  int sent = 0;
  const auto tell = [&] {
    ++sent;
    static_cast<void>(insist([&] { return found.tell(Add{sent}); }));
  };
  for (int round = 0; round < 4 && !HasFailure(); ++round) {
    // Its answer says that there is a link again.
    static_cast<void>(insist([&] { return here->system().ask(found, Sum{}, 30s); }));
    const int before = cuts.load();
    for (int i = 0; i < 1000; ++i) tell();
    break_links(round % 2 == 0 ? *here : *there);
    for (; cuts.load() == before && !HasFailure(); pass_time()) tell();
  }
  const auto all = insist([&] { return here->system().ask(found, All{}, 30s); });
  ASSERT_TRUE(all.has_value());
  EXPECT_TRUE(*all == up_to(sent)) << all->size() << " of " << sent;
  EXPECT_EQ(lost.load(), 0U);
}

// ---- a node whose network thread is held up

struct Pause {};
struct Pausing {
  actor::ThreadGate begun;
  actor::ThreadGate over;
};
struct Pauser : actor::Actor<Pauser, Pause> {
  explicit Pauser(std::shared_ptr<Pausing> its_pause) : pause(std::move(its_pause)) {}
  std::shared_ptr<Pausing> pause;
  void on(Pause) {
    pause->begun.open();
    EXPECT_TRUE(pause->over.wait_for(30s));
  }
};

// Nothing goes in or out before the end of the pause.
std::shared_ptr<Pausing> pause(TcpNode& node) {
  auto pausing = std::make_shared<Pausing>();
  EXPECT_TRUE(node.system().spawn<Pauser>({.worker = 0}, pausing)->tell(Pause{}));
  EXPECT_TRUE(pausing->begun.wait_for(30s));
  return pausing;
}

struct Load {
  std::string bytes;
};
struct Heard {
  using Reply = std::vector<std::size_t>;
};
// Notes the sizes of what it gets, in one list with others on the same thread.
struct Store : actor::Actor<Store, Load, Heard> {
  using Sizes = std::vector<std::size_t>;
  explicit Store(std::shared_ptr<Sizes> all_sizes) : sizes(std::move(all_sizes)) {}
  std::shared_ptr<Sizes> sizes;
  void on(const Load& load) { sizes->push_back(load.bytes.size()); }
  Sizes on(Heard) { return *sizes; }
};

TEST_F(TcpNodes, ALargeMessageDelaysNoSmallOneToAnotherActor) {
  const auto sizes = std::make_shared<Store::Sizes>();
  std::vector<actor::RefTo<Store>> stores;
  for (const char* name : {"one", "other"}) {
    const auto store = there->system().spawn<Store>({.worker = 0}, sizes).value();
    ASSERT_TRUE(there->expose(name, store));
    const auto seen = here->find<actor::ProtocolOf<Store>>(name, 10s);
    ASSERT_TRUE(seen.has_value());
    stores.push_back(*seen);
  }
  const auto pausing = pause(*there);
  const std::size_t large = 8 * 1024 * 1024;
  const Result<void> first = stores[0].tell(Load{std::string(large, 'x')});
  const Result<void> second = stores[1].tell(Load{"small"});
  pausing->over.open();
  ASSERT_TRUE(first && second);
  EXPECT_EQ(here->system().ask(stores[0], Heard{}, 30s).value_or(Store::Sizes()),
            (Store::Sizes{5, large}));
}

TEST_F(TcpNodes, WhenANodeIsGivenUpEachRequestIsAnsweredAndEachMessageReported) {
  NodeOptions impatient = watched();
  impatient.failure_timeout = 1s;
  impatient.timing = {.heartbeat_interval = 100ms, .silence_max = 500ms};
  here.reset();
  here = start_node("here", free_address(), address, std::move(impatient));
  expose_counter();
  find_counter();
  const auto pausing = pause(*there);
  for (int i = 1; i <= 10; ++i) EXPECT_TRUE(found.tell(Add{i}));
  const Result<int> sum = here->system().ask(found, Sum{}, 30s);
  // Its answer comes behind all that the network's thread reports.
  const auto last = here->system().spawn<Counter>({.worker = 0}).value();
  EXPECT_TRUE(here->system().ask(last, Sum{}));
  pausing->over.open();
  ASSERT_FALSE(sum.has_value());
  EXPECT_EQ(sum.error().code, Code::connection_lost);
  EXPECT_EQ(lost.load(), 10U);
}

// ---- nodes that end, and groups

TEST_F(TcpNodes, NothingReachesALaterActorOfANodeThatStartedAnew) {
  expose_counter();
  find_counter();
  there.reset();
  const auto unanswered = here->system().ask(found, Sum{}, 30s);
  ASSERT_FALSE(unanswered.has_value());
  EXPECT_NE(unanswered.error().code, Code::timed_out);
  there = start_node("there", address);
  expose_counter();
  const CounterRef former = found;
  while (found == former) {  // until it is known that its node is another one
    ASPEN_MAYBE(former.tell(Add{1}).has_value());
    find_counter();
    ASSERT_FALSE(HasFatalFailure());
  }
  EXPECT_EQ(former.tell(Add{1}).error().code, Code::not_found);
  EXPECT_EQ(here->system().ask(found, Sum{}).value_or(-1), 0);
}

struct Changed {};
struct Await {
  using Reply = void;
  std::vector<CounterRef> members;
};
// Answers once the group has these members, in whatever order.
struct Watcher : actor::Actor<Watcher, Changed, Await> {
  std::vector<CounterRef> wanted;
  actor::Responder<void> waits;
  void pre_start(Context<Watcher>& context) {
    EXPECT_TRUE(context.watch_group("counters", Changed{}));
  }
  void on(Await await, actor::Responder<void> to, Context<Watcher>& context) {
    wanted = std::move(await.members);
    waits = std::move(to);
    on(Changed{}, context);
  }
  void on(Changed, Context<Watcher>& context) {
    const auto members = context.members<CounterProtocol>("counters");
    if (waits && std::ranges::is_permutation(members, wanted)) waits.reply();
  }
};

TEST_F(TcpNodes, ASharedGroupHasTheSameMembersOnAllNodes) {
  struct Side {
    TcpNode& node;
    std::string name;
    CounterRef own = node.system().spawn<Counter>({.restart = actor::Restart::transient}).value();
    actor::RefTo<Watcher> watcher = node.system().spawn<Watcher>().value();

    [[nodiscard]] bool sees(std::vector<CounterRef> members) const {
      return node.system().ask(watcher, Await{std::move(members)}, 30s).has_value();
    }
  };
  const Side a{*here, "a"};
  const Side b{*there, "b"};
  for (const Side* const side : {&a, &b}) {
    ASSERT_TRUE(side->node.share<CounterProtocol>("counters"));
    actor::System& system = side->node.system();
    ASSERT_TRUE(system.join("counters", {side->own.any(), &actor::protocol_tag<CounterProtocol>}));
    ASSERT_TRUE(side->node.expose(side->name, side->own));
  }
  const auto a_there = there->find<CounterProtocol>("a", 10s);
  const auto b_here = here->find<CounterProtocol>("b", 10s);
  ASSERT_TRUE(a_there && b_here);
  EXPECT_TRUE(a.sees({a.own, *b_here}));
  EXPECT_TRUE(b.sees({b.own, *a_there}));
  ASSERT_TRUE(b.own.tell(Quit{}));
  EXPECT_TRUE(a.sees({a.own}));
  EXPECT_TRUE(b.sees({*a_there}));
}

TEST_F(TcpNodes, ANodeThatEndsDeliversWhatItWasToldToSend) {
  const auto sizes = std::make_shared<Store::Sizes>();
  const auto store = there->system().spawn<Store>({}, sizes).value();
  ASSERT_TRUE(there->expose("store", store));
  const auto seen = here->find<actor::ProtocolOf<Store>>("store", 10s).value();
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(seen.tell(Load{std::string(100'000, 'x')}));
  here.reset();
  EXPECT_EQ(there->system().ask(store, Heard{}).value().size(), 100U);
  EXPECT_EQ(lost.load(), 0U);
  EXPECT_EQ(seen.tell(Load{}).error().code, Code::not_found);
}

TEST_F(TcpNodes, AWrongSecretIsReportedByFindAndOnStderr) {
  testing::internal::CaptureStderr();
  auto stranger = TcpNode::start({.name = "b", .secret = "0123456789abcdef\n", .peers = {address}});
  const auto seen = stranger.value()->find<CounterProtocol>("counter", 1min);
  stranger->reset();
  const std::string log = testing::internal::GetCapturedStderr();
  EXPECT_EQ(seen.error().code, Code::unauthenticated);
  EXPECT_NE(log.find("give all nodes the same secret"), std::string::npos) << log;
}

struct Explode {};
struct Exploder : actor::Actor<Exploder, Explode> {
  static void on(Explode) { throw std::runtime_error("bad input"); }
};

TEST(TcpNodeLog, ShowsExceptionsRestartsAndTheEndOfTheRoot) {
  testing::internal::CaptureStderr();
  auto node = start_node("a", "");
  const auto exploder = node->system().spawn<Exploder>({.restart_window = 1h}).value();
  EXPECT_TRUE(support::eventually([&] {
    const Result<void> told = exploder.tell(Explode{});
    return !told && told.error().code != Code::overloaded;
  }));
  node.reset();
  const std::string log = testing::internal::GetCapturedStderr();
  for (const char* const part : {"bad input", "is being restarted", "has terminated"})
    EXPECT_NE(log.find(part), std::string::npos) << log;
}

TEST(TcpNodeStart, AnAddressIsInUseAsSoonAsStartHasReturned) {
  const net::TcpNodeOptions options{
      .name = "a", .address = free_address(), .secret = "0123456789abcdef"};
  for (int i = 0; i < 20; ++i) {
    const auto first = TcpNode::start(options);
    const auto second = TcpNode::start(options);
    ASSERT_TRUE(first && !second);
    EXPECT_EQ(second.error().detail, static_cast<std::uint64_t>(EADDRINUSE));
  }
}

TEST(TcpNodeStart, SaysWhatIsWrongWithItsOptions) {
  EXPECT_EQ(
      TcpNode::start({.name = "a", .address = free_address(), .secret = "short"}).error().code,
      Code::invalid_argument);
  EXPECT_EQ(
      TcpNode::start({.name = "a", .address = "here", .secret = "0123456789abcdef"}).error().code,
      Code::invalid_argument);
}

}  // namespace
}  // namespace aspen::remote
