// A host that is short of memory, whose store is full or restored, or that meets another
// application.
#include "tests/actors/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

using HostTest = ScriptedTest;

TEST_F(HostTest, ActiveEntitiesAreBoundedInBytes) {
  options.active_bytes_max = 2'000'000;
  script("grow", [](std::string& text, auto&) { text.append(100'000, 'x'); });
  start();
  for (int i = 0; i < 40; ++i) run(std::to_string(i), "grow");
  EXPECT_LE(metrics().host.active_bytes, options.active_bytes_max);
  EXPECT_LE(metrics().host.active_entities, 10U);
  EXPECT_GE(metrics().host.active_entities, 5U);
  EXPECT_EQ(run("0", "x"), "100001");
}

TEST_F(HostTest, AStateAboveTheLimitCanShrink) {
  script("pop", [](std::string& text, auto&) { text.pop_back(); });
  Record record;
  record.state =
      StateCodec<Scripted::State>::write({std::string(state_bytes_max + 9, 'x')}, {}).value();
  put({layout.state("k"), encode(record)});
  start();
  EXPECT_EQ(code_of(ask("k", Do{"pop"})), Code::ok);
  EXPECT_EQ(code_of(ask("k", Do{"x"})), Code::invalid_argument);
}

TEST_F(HostTest, ErasesInAFullStoreAndStillRecognizesRequests) {
  script("erase", [](auto&, Ctx& context) { context.erase(); });
  script("expire", [](auto&, Ctx& context) { context.remind("end", 5s, Do{"erase"}); });
  script("leave",
         [](auto&, Ctx& context) { context.erase(), context.entity<Scripted>().post(Do{}); });
  start();
  for (const char* id : {"1", "2", "3"}) ask("k", Do{"x"}, id).value();
  run("timed", "expire");
  store.faults().full = true;
  EXPECT_EQ(code_of(ask("k", Do{"leave"})), Code::no_space);
  EXPECT_EQ(text("k"), "xxx");
  ask("k", Do{"erase"}, "4").value();
  nodes.run_for(6s);
  EXPECT_EQ(stored("state/") + stored("ids/") + stored("inbox/"), 0);
  store.faults().full = false;
  run("k", "new");
  ask("k", Do{"x"}, "2").value();
  ask("k", Do{"erase"}, "4").value();
  EXPECT_EQ(text("k"), "new");
}

TEST_F(HostTest, DiscardsItsMemoryAfterARestore) {
  start();
  long restores = 0;
  for (const auto& [bump, pause] : {std::pair(0, 0s), {0, 5s}, {1000, 0s}, {1000, 5s}}) {
    const std::string key = std::to_string(++restores);
    run(key, "kept");
    const Backup backup(store);
    for (int i = 0; i < 20; ++i) run(key, "lost");
    nodes.run_for(3s);
    backup.restore(store, nodes.world().now(), bump);
    const long before = logged("the store was restored");
    nodes.run_for(pause);
    EXPECT_EQ(logged("the store was restored") > before, pause > 0s);
    EXPECT_EQ(text(key), "kept");
    post(key, "+");
    nodes.run_for(5s);
    EXPECT_EQ(text(key), "kept+");
  }
}

TEST_F(HostTest, DiscardsItsMemoryAfterAPrefixRestore) {
  start();
  run("k", "kept");
  const Backup backup(store);
  for (const char* key : {"k", "new"}) {
    const std::string before = text(key);
    run(key, "lost");
    backup.restore_prefix(store, nodes.world().now());
    EXPECT_EQ(text(key), before);
  }
}

TEST_F(HostTest, NoticesARecordThatIsDeletedOrCreatedByHand) {
  start();
  run("k", "old");
  const std::string record = store.contents().items().at(layout.state("k")).value;
  store.contents().apply(store::Txn{.then = {store::Delete{layout.state("k")}}}, {}).value();
  EXPECT_EQ(run("k", "x"), "1");
  EXPECT_EQ(text("copy"), "");
  put({layout.state("copy"), record});
  EXPECT_EQ(text("copy"), "old");
}

TEST_F(HostTest, TakesNoLostReplyForAnEdit) {
  options.lease = 10min;
  start();
  store.faults().lost_replies_percent = 10;
  for (int i = 0; i < 50; ++i) post(std::to_string(i % 3), "x");
  EXPECT_EQ(logged("restored or edited"), 0);
}

// A restored store may grant a lease id again, to a second host.
TEST_F(HostTest, DoesNotTakeAnotherHostsCommitForItsOwn) {
  start();
  const store::LeaseId lease = store.contents().leases().begin()->first;
  put({layout.lane(lease, 0), hex(1), lease});
  run("k", "x");
  EXPECT_EQ(stored("state/k"), 1);
}

TEST_F(HostTest, RefusesNodesWithAnotherSecretUntilTheHostsHaveStopped) {
  start();
  run("k", "ours");
  add("other", "another secret");
  nodes.run_for(5s);
  EXPECT_EQ(metrics().host.shards, shard_count);
  EXPECT_EQ(logged("other: durable: cannot host entities"), 1);
  asker = "other";
  EXPECT_EQ(code_of(ask("k", Text{})), Code::failed_precondition);
  EXPECT_EQ(code_of(manage(Purge{"k"})), Code::failed_precondition);
  nodes["a"].stop();
  nodes.run_for(1s);
  EXPECT_EQ(text("k"), "ours");
  EXPECT_EQ(logged("taking over entities"), 1);
}

TEST_F(HostTest, RefusesAnotherApplicationWhileNoHostRuns) {
  options.application = "shop";
  start();
  nodes["a"].stop();
  for (const char* name : {"blog", ""}) {
    options.application = name;
    add(asker = "of-" + options.application, "another secret");
    EXPECT_NE(std::string(ask("k", Text{}).error().what).find("'shop'"), std::string::npos);
  }
  put({layout.application(), encode(Application{"", 1, {"Do", "Login", "Logout"}})});
  nodes.run_for(1s);
  EXPECT_NE(std::string(ask("k", Text{}).error().what).find("other messages"), std::string::npos);
}

}  // namespace
}  // namespace aspen::durable::test
