// Listing, purging and measuring the entities of a type.
#include "tests/actors/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

using AdminTest = ScriptedTest;

TEST_F(AdminTest, ListsInPagesTheEntitiesThatExist) {
  script("erase", [](auto&, Ctx& context) { context.erase(); });
  scripts["exists"] = [](auto&, Ctx& context) { return context.exists() ? "yes" : "no"; };
  start();
  const std::vector<std::string> keys{"", "a", std::string("a\0", 2), "a/b", "z", "\xff"};
  for (const std::string& key : keys) EXPECT_EQ(run(key, "exists"), "no");
  EXPECT_EQ(run("a", "exists"), "yes");
  run("gone", "erase");
  text("only read");
  std::vector<std::string> listed;
  for (std::optional<std::string> from = ""; from;) {
    const Page<std::string> page = manage(ListKeys{*from, 2}).value();
    EXPECT_LE(page.items.size(), 2U);
    listed.insert(listed.end(), page.items.begin(), page.items.end());
    from = page.next;
  }
  EXPECT_EQ(listed, keys);
  EXPECT_TRUE(manage(Exists{"a"}).value());
  EXPECT_FALSE(manage(Exists{"gone"}).value());
  EXPECT_FALSE(manage(Exists{"only read"}).value());
  EXPECT_EQ(code_of(manage(ListKeys{.limit = 0})), Code::invalid_argument);
}

TEST_F(AdminTest, PurgesOneEntityInAFullStoreWithOrWithoutAHost) {
  options.retry = {20, 1h, 1h};
  script("bad", [](auto&, auto&) { throw 0; });
  script("later", [](auto&, Ctx& context) { context.remind("x", 1h, Do{}); });
  put({layout.state("damaged"), "nonsense"});
  start();
  for (const std::string& key : {std::string("k"), neighbour_of("k")}) {
    run(key, "later");
    post(key, "bad", 200);
  }
  nodes.run_for(1s);
  store.faults().full = true;
  must(manage(Purge{"damaged"}));
  must(manage(Purge{"k"}));
  EXPECT_EQ(stored("inbox/"), 201);
  nodes.restart("a");
  nodes.run_for(5s);
  must(manage(Purge{neighbour_of("k")}));
  EXPECT_EQ(stored("inbox/"), 0);
  EXPECT_EQ(manage(ListKeys{}).value().items, std::vector<std::string>{"sender"});
}

TEST_F(AdminTest, PurgingABacklogDisturbsNeitherTheHostNorLaterPosts) {
  options.retry = {20, 1h, 1h};
  script("bad", [](auto&, auto&) { throw 0; });
  start();
  post("k", "bad");
  post("k", "x", 2000);
  scripts.erase("bad");
  nodes["a"].stop();
  nodes.restart("a");
  nodes.run_until([&] { return stored("state/k") > 0; }, 10s);
  must(manage(Purge{"k"}));
  EXPECT_EQ(metrics().host.leases_lost, 0U);

  script("bad", [](auto&, auto&) { throw 0; });
  post("k", "bad");
  nodes.run_for(2s);
  must(manage(Purge{"k"}));
  post("k", "new");
  nodes.run_for(1s);
  EXPECT_EQ(text("k"), "new");
}

TEST_F(AdminTest, APageEndsEarlyIfItsStatesAreLarge) {
  start();
  for (const auto& [bytes, listed] : {std::pair(10U, 100U), {200'000U, 32U}}) {
    Record record;
    record.state = std::string(bytes, 'x');
    for (int i = 0; i < 100; ++i) put({layout.state(std::to_string(i)), encode(record)});
    EXPECT_EQ(manage(ListKeys{}).value().items.size(), listed);
  }
}

TEST_F(AdminTest, GivesMetricsInTheFormatOfPrometheus) {
  script("later", [](auto&, Ctx& context) { context.remind("x", 1h, Do{}); });
  start();
  for (const char* key : {"a", "b", "a"}) run(key, "later");
  EXPECT_EQ(manage(GetMetrics{}).value().reminders, 2U);
  const std::string page = prometheus_text({metrics(), {"a\"b"}});
  for (const char* line : {"# TYPE aspen_durable_commits_total counter\n",
                           "\naspen_durable_commits_total{type=\"things\"} 3\n",
                           "\naspen_durable_activations_total{type=\"things\"} 2\n",
                           "\naspen_durable_backlog{type=\"things\"} 0\n",
                           "\naspen_durable_backlog{type=\"a\\\"b\"} 0\n"}) {
    EXPECT_NE(page.find(line), std::string::npos) << line;
  }
}

}  // namespace
}  // namespace aspen::durable::test
