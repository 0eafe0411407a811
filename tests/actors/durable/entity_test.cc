// What a user of durable actors relies on, one rule at a time, under the simulator.
#include <gtest/gtest.h>

#include "node/actors/durable/durable.h"
#include "node/actors/durable/layout.h"
#include "node/actors/durable/sim.h"
#include "tests/actors/durable/must.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct Append {
  std::string text;
  std::size_t times = 1;
};
struct Read {};
struct Where {};
struct Later {
  std::string name;
  Duration delay;  // zero: cancel
};
struct Forward {
  std::string to;
  Append append;
  int times = 1;
};
struct Erase {};
struct Throw {};

struct Note : Durable<Note, Append, Read, Where, Later, Forward, Erase, Throw> {
  explicit Note(std::string its_node) : node(std::move(its_node)) {}
  struct State {
    std::string text;
  } state;
  std::string node;

  std::size_t on(const Append& append) {
    for (std::size_t i = 0; i < append.times; ++i) state.text += append.text;
    return state.text.size();
  }
  [[nodiscard]] std::string on(Read) const { return state.text.substr(0, 100); }
  [[nodiscard]] std::string on(Where) const { return node; }
  void on(const Later& later, actor::Context<Note>& context) {
    if (later.delay == 0s) return context.cancel_reminder(later.name);
    context.remind(later.name, later.delay, Append{later.name});
  }
  void on(const Forward& forward, actor::Context<Note>& context) {
    for (int i = 0; i < forward.times; ++i) context.entity<Note>(forward.to).post(forward.append);
  }
  void on(Erase, actor::Context<Note>& context) { context.erase(); }
  void on(Throw) { state.text = state.text.append("x").substr(1000); }
};

// Other releases of the same type.
struct Wider : Durable<Wider, Append, Read> {
  struct State {
    std::vector<int> marks = {7};
    std::string text;
  } state;
  std::size_t on(const Append&) { return state.marks.emplace_back(), state.marks.size(); }
  [[nodiscard]] std::string on(Read) const { return state.text; }
};
struct Retyped : Durable<Retyped, Append> {
  struct State {
    long text = 0;
  } state;
  std::size_t on(const Append&) { return static_cast<std::size_t>(++state.text); }
};

class EntityTest : public testing::Test {
 protected:
  void add(const std::string& name) {
    nodes.add(name, {.program = [=, this](remote::SimNode& node) {
                must(use_store(node, store, options));
                must((name == "client" ? node.node().proxy<Note>("notes")
                                       : node.node().host<Note>("notes", name)));
              }});
  }
  void SetUp() override {
    for (const char* name : {"client", "a"}) add(name);
  }
  template <class M>
  auto ask(const std::string& key, const M& message, const std::string& id = {}) {
    remote::SimNode& node = nodes["client"];
    return node.system().ask(node.node().entity<Note>(key).with_request_id(id), message, 10s);
  }
  // Node "a" runs another release, and is asked directly.
  template <class E, class M>
  auto ask_as(const M& message) {
    remote::SimNode& node = nodes["a"];
    node.stop();
    const auto program = std::exchange(node.setup.program, [this](remote::SimNode& own) {
      must(use_store(own, store, options));
      must(own.node().host<E>("notes"));
    });
    nodes.restart("a");
    auto reply = node.system().ask(node.node().entity<E>("k"), message);
    node.stop();
    node.setup.program = program;
    nodes.restart("a");
    return reply;
  }
  long stored(const std::string& folder) {
    return std::ranges::count_if(store.contents().items(), [&](const auto& item) {
      return item.first.starts_with("/durable/notes/" + folder);
    });
  }
  long shown(const std::string& name) {
    long value = -1;
    for (const actor::ActorStats& each : nodes["a"].system().snapshot()) {
      must(nodes["a"].system().inspect(each.id, [&](actor::Inspection&& seen) {
        for (const auto& line : seen.description.lines()) {
          if (line.name == name) value = std::stol(line.value);
        }
      }));
    }
    nodes.run_for(1ms);
    return value;
  }
  void append_to_many(int count) {
    struct Fan : actor::Actor<Fan, Read> {
      std::function<void(actor::Context<Fan>&)> start;
      void on(Read, actor::Context<Fan>& context) { start(context); }
    };
    int answered = 0;
    const auto start = [&](actor::Context<Fan>& context) {
      for (int i = 0; i < count; ++i) {
        context.ask(nodes["client"].node().entity<Note>(std::to_string(i)), Append{"x"}, 5s,
                    [&](Fan&, auto&& reply, auto&) { answered += reply ? 1 : 0; });
      }
    };
    nodes["client"]
        .system()
        .spawn_from<Fan>({},
                         [&] {
                           auto fan = std::make_unique<Fan>();
                           fan->start = start;
                           return fan;
                         })
        ->tell(Read{});
    nodes.run_until([&] { return answered == count; }, 10s);
    ASSERT_EQ(answered, count);
  }

  DurableOptions options{.lease = 3s};
  remote::SimNodes nodes;
  store::SimStore store{nodes.world()};
};

TEST_F(EntityTest, AnswersWithinTheLeaseAndASecondAfterACrash) {
  add("b");
  nodes.run_for(1s);
  ask("", Append{"singleton"}).value();
  const std::string owner = ask("", Where{}).value();
  nodes.crash(owner);
  const Instant crashed = nodes.world().now();
  EXPECT_EQ(ask("", Append{"!"}).value(), 10U);
  EXPECT_LT(nodes.world().now() - crashed, options.lease + 1s);
  EXPECT_NE(ask("", Where{}).value(), owner);
}

TEST_F(EntityTest, MovesToANewNodeAndBackWithin200MsOfAnOrderlyStop) {
  append_to_many(40);
  add("b");
  nodes.run_for(1s);
  std::vector<std::string> moved;
  for (int i = 0; i < 40; ++i) {
    if (ask(std::to_string(i), Where{}).value() == "b") moved.push_back(std::to_string(i));
  }
  ASSERT_GT(moved.size(), 10U);
  EXPECT_LT(moved.size(), 30U);
  const Instant stopped = nodes.world().now();
  nodes["b"].stop();
  EXPECT_EQ(ask(moved.front(), Append{"y"}).value(), 2U);
  EXPECT_LT(nodes.world().now() - stopped, 200ms);
}

TEST_F(EntityTest, BatchesCommitsAndPassivatesIdleEntities) {
  append_to_many(1000);
  EXPECT_LT(shown("commits"), 40);
  EXPECT_EQ(shown("active entities"), 1000);
  nodes.run_for(options.idle_after + 1s);
  EXPECT_EQ(shown("active entities"), 0);
  options.active_max = 10;
  nodes.restart("a");
  append_to_many(100);
  EXPECT_EQ(shown("active entities"), 10);
  EXPECT_EQ(ask("7", Read{}).value(), "xx");
}

TEST_F(EntityTest, RemindersSurviveTheirNodeAndCanBeReplacedOrCancelled) {
  for (const char* name : {"A", "B", "C"}) must(ask("k", Later{name, 20s}));
  must(ask("k", Later{"B", 0s}));
  must(ask("k", Later{"C", 30s}));
  nodes.crash("a");
  add("b");
  nodes.run_for(19s);
  EXPECT_EQ(ask("k", Read{}).value(), "");
  nodes.run_for(2s);
  EXPECT_EQ(ask("k", Read{}).value(), "A");
  nodes.run_for(60s);
  EXPECT_EQ(ask("k", Read{}).value(), "AC");
  EXPECT_EQ(stored("inbox/"), 0);
}

TEST_F(EntityTest, ARequestIdCountsOnceWithinTheWindow) {
  EXPECT_EQ(ask("k", Append{"x"}, "one").value(), 1U);
  EXPECT_EQ(ask("k", Append{"y"}).value(), 2U);
  nodes.restart("a");
  nodes.restart("client");
  EXPECT_EQ(ask("k", Append{"x"}, "one").value(), 1U);
  EXPECT_EQ(code_of(ask("k", Append{"other"}, "one")), Code::invalid_argument);
  nodes.run_for(options.dedup_window);
  ask("k", Append{"z"}).value();
  const std::string& bytes = store.contents().items().at("/durable/notes/state/k").value;
  EXPECT_EQ(decode_record(bytes).value().receipts.size(), 1U);
}

TEST_F(EntityTest, AFailedHandlerChangesNothing) {
  ask("k", Append{"kept"}).value();
  EXPECT_EQ(code_of(ask("k", Append{"x", state_bytes_max})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask("k", Throw{})), Code::failed_precondition);
  EXPECT_EQ(code_of(ask("k", Forward{"k", {"x"}, 33})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask("k", Append{std::string(70'000, 'x')})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask(std::string(513, 'k'), Read{})), Code::invalid_argument);
  nodes.run_for(1s);
  EXPECT_EQ(ask("k", Read{}).value(), "kept");
  EXPECT_EQ(ask("k", Append{"x", 500'000}).value(), 500'004U);
}

TEST_F(EntityTest, AFullStoreRefusesWritesAndServesQueries) {
  ask("k", Append{"kept"}).value();
  store.faults().full = true;
  EXPECT_EQ(code_of(ask("k", Append{"x"})), Code::no_space);
  EXPECT_EQ(ask("k", Read{}).value(), "kept");
  store.faults().full = false;
  EXPECT_EQ(ask("k", Append{"x"}).value(), 5U);
}

TEST_F(EntityTest, StateGainsFieldsAndAnOlderReleaseKeepsThem) {
  ask("k", Append{"old"}).value();
  EXPECT_EQ(ask_as<Wider>(Append{}).value(), 2U);
  EXPECT_EQ(ask("k", Append{"er"}).value(), 5U);
  EXPECT_EQ(ask_as<Wider>(Append{}).value(), 3U);
  EXPECT_EQ(ask_as<Wider>(Read{}).value(), "older");
}

TEST_F(EntityTest, AStateThatCannotBeDecodedIsLeftAlone) {
  ask("k", Append{"kept"}).value();
  EXPECT_EQ(code_of(ask_as<Retyped>(Append{})), Code::failed_precondition);
  EXPECT_EQ(ask("k", Read{}).value(), "kept");
  const std::string key = "/durable/notes/state/bad";
  store.contents().apply(store::Txn{.then = {store::Put{key, "nonsense"}}}, {}).value();
  EXPECT_EQ(code_of(ask("bad", Append{"x"})), Code::failed_precondition);
  EXPECT_EQ(store.contents().items().at(key).value, "nonsense");
}

TEST_F(EntityTest, APostThatFailsWaitsAndKeepsItsPlace) {
  ask("k", Append{"x", 500'000}).value();
  must(ask("from", Forward{"k", {"a", 50'000}}));
  for (int i = 0; i < 3; ++i) must(ask("from", Forward{"k", {"b"}, 30}));
  nodes.run_for(5s);
  EXPECT_EQ(stored("inbox/"), 91);
  must(ask("k", Erase{}));
  nodes.run_for(5s);
  EXPECT_EQ(ask("k", Read{}).value(), std::string(100, 'a'));
  EXPECT_EQ(ask("k", Append{}).value(), 50'090U);
}

TEST_F(EntityTest, AnErasedEntityLeavesTheStore) {
  must(ask("k", Later{"A", 20s}));
  must(ask("k", Erase{}));
  nodes.run_for(2 * options.dedup_window + 5s);
  EXPECT_EQ(ask("k", Read{}).value(), "");
  EXPECT_EQ(stored("state/") + stored("inbox/"), 0);
}

TEST_F(EntityTest, MistakesInTheSetupAreErrors) {
  remote::SimNode& bare = nodes.add("bare");
  EXPECT_EQ(code_of(bare.node().host<Wider>("w")), Code::failed_precondition);
  EXPECT_EQ(code_of(bare.system().ask(bare.node().entity<Wider>(), Read{})),
            Code::failed_precondition);
  EXPECT_EQ(code_of(use_store(bare, store, {.lease = 0s})), Code::invalid_argument);
  must(use_store(bare, store));
  EXPECT_EQ(code_of(use_store(bare, store)), Code::already_exists);
  EXPECT_EQ(code_of(bare.node().host<Wider>("a/b")), Code::invalid_argument);
  must(bare.node().proxy<Wider>("nowhere"));
  EXPECT_EQ(code_of(bare.node().host<Retyped>("nowhere")), Code::already_exists);
  EXPECT_EQ(code_of(bare.system().ask(bare.node().entity<Wider>(), Read{})), Code::unavailable);
}

}  // namespace
}  // namespace aspen::durable::test
