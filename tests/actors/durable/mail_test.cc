// Posts and reminders that fail, wait or repeat.
#include "tests/actors/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

using MailTest = ScriptedTest;

TEST_F(MailTest, EachRejectedPostIsADeadLetterThatIsLoggedAndReported) {
  std::vector<DeadLetter> told;
  options.on_dead_letter = [&](const DeadLetter& letter) {
    told.push_back(letter);
    throw std::runtime_error("the host survives this");
  };
  scripts["no"] = [](auto&, auto&) { return fail(Code::not_found, "closed"); };
  start();
  for (int i = 0; i < 20; ++i) post("payee-" + std::to_string(i), "no");
  nodes.run_for(1s);
  EXPECT_EQ(logged("a: durable: dead letter type=things entity=payee-"), 20);
  const std::vector<DeadLetter> letters = dead_letters();
  ASSERT_EQ(letters.size(), 20U);
  ASSERT_EQ(told.size(), 20U);
  const DeadLetter& first = *std::ranges::find(letters, told[0].id, &DeadLetter::id);
  EXPECT_EQ(first.entity, told[0].entity);
  EXPECT_EQ(first.message + " " + first.text + " " + first.reason, "Do Do(\"no\") closed");
  EXPECT_EQ(stored("state/payee"), 0);

  scripts.clear();
  must(manage(RetryDeadLetter{letters[0].id}));
  must(manage(DropDeadLetter{letters[1].id}));
  EXPECT_EQ(code_of(manage(RetryDeadLetter{letters[0].id})), Code::not_found);
  EXPECT_EQ(code_of(manage(DropDeadLetter{letters[1].id})), Code::not_found);
  nodes.run_for(1s);
  EXPECT_EQ(text(letters[0].entity) + "," + text(letters[1].entity), "no,");
  EXPECT_EQ(metrics().dead_letters, 18U);
}

TEST_F(MailTest, AttemptsCountAcrossHostsWhateverTheHandlerThrows) {
  options.retry = {4, 10s, 10s};
  int attempts = 0;
  script("throw", [&](auto& text, auto&) { text += "undone", throw ++attempts; });
  start();
  post("k", "throw");
  post("k", "later");
  nodes.run_until([&] { return attempts == 2; }, 1min);
  nodes.run_for(1s);
  EXPECT_EQ(text("k"), "");
  nodes.restart("a");
  nodes.run_for(1min);
  EXPECT_EQ(attempts, 4);
  EXPECT_EQ(text("k"), "later");
  EXPECT_EQ(dead_letters().at(0).attempts, 4U);
  EXPECT_EQ(logged("will be retried type=things entity=k message=Do"), 1);
  EXPECT_EQ(code_of(ask("k", Do{"throw"})), Code::failed_precondition);
}

TEST_F(MailTest, AConstHandlerPostsOnce) {
  start();
  for (int i = 0; i < 2; ++i) must(ask("from", Relay{"k", {"x"}}, "one id"));
  nodes.run_for(1s);
  EXPECT_EQ(text("k"), "x");
}

TEST_F(MailTest, AReminderDrainsAFullStateWhilePostsWait) {
  std::size_t served = 0;
  script("begin", [](auto&, Ctx& context) { context.remind_every("serve", 2s, Do{"serve"}); });
  script("serve", [&](std::string& text, auto&) { served += std::exchange(text, {}).size(); });
  script("push", [](std::string& text, auto&) { text.append(100'000, 'x'); });
  start();
  run("k", "begin");
  post("k", "push", 20);
  nodes.run_for(1min);
  EXPECT_EQ(served, 2'000'000U);
  EXPECT_TRUE(dead_letters().empty());
}

TEST_F(MailTest, ABacklogDelaysNoNeighbourWhileItWaitsOrDrains) {
  options.retry = {1000, 100ms, 100ms};
  int arrived = 0;
  script("bad", [](auto&, auto&) { throw std::runtime_error("bad"); });
  script("ping", [&](auto&, auto&) { ++arrived; });
  start();
  post("stuck", "bad");
  post("stuck", "x", 5000);
  EXPECT_EQ(metrics().backlog, 5001U);
  for (int i = 0; i < 80; ++i) {
    if (i == 40) scripts.erase("bad");
    post(neighbour_of("stuck"), "ping");
    EXPECT_LT(nodes.run_until([&] { return arrived > i; }, 10s), 50ms);
  }
  nodes.run_for(5s);
  EXPECT_EQ(text("stuck"), "bad" + std::string(5000, 'x'));
}

TEST_F(MailTest, APeriodicReminderOutlivesFailuresAndSkipsMissedPeriods) {
  options.retry = {2, 1s, 1s};
  script("begin", [](auto&, Ctx& context) { context.remind_every("tick", 10s, Do{"."}); });
  script("end", [](auto&, Ctx& context) { context.cancel_reminder("tick"); });
  script("wrong", [](auto&, Ctx& context) { context.remind_every("tick", 0s, Do{}); });
  start();
  run("k", "begin");
  nodes.run_for(25s);
  EXPECT_EQ(text("k"), "..");
  script(".", [](auto&, auto&) { throw std::runtime_error("bad"); });
  nodes.run_for(10s);
  EXPECT_EQ(dead_letters().at(0).kind, MessageKind::reminder);
  scripts.erase(".");
  nodes.crash("a");
  nodes.run_for(60s);
  nodes.restart("a");
  nodes.run_for(4s);
  EXPECT_EQ(text("k"), "...");
  nodes.run_for(1200ms);
  run("k", "end");
  nodes.run_for(30s);
  EXPECT_EQ(text("k"), "....");
  EXPECT_EQ(stored("inbox/"), 0);
  EXPECT_EQ(code_of(ask("k", Do{"wrong"})), Code::invalid_argument);
}

TEST_F(MailTest, MailForADamagedEntityEndsAsDeadLetters) {
  options.retry = {2, 1s, 1s};
  script("begin", [](auto&, Ctx& context) { context.remind("tick", 10s, Do{"."}); });
  start();
  run("k", "begin");
  put({layout.state("k"), "nonsense"});
  nodes.restart("a");
  post("k", "x");
  nodes.run_for(20s);
  EXPECT_EQ(dead_letters().size(), 2U);
  EXPECT_EQ(store.contents().items().at(layout.state("k")).value, "nonsense");
}

TEST_F(ScriptedTest, RemindersTakeAbsoluteTimesFirstDelaysAndHugeDurations) {
  script("plan", [](auto&, Ctx& context) {
    const std::chrono::system_clock::time_point now = context.now();
    context.remind("far", std::chrono::seconds::max(), Do{"!"});
    context.remind_every("rare", std::chrono::years(300), Do{"!"});
    context.remind_at("never", std::chrono::sys_days::max(), Do{"!"});
    context.remind_at("past", std::chrono::sys_seconds::min(), Do{"p"});
    context.remind_at("soon", now + 3s, Do{"a"});
    context.remind_every("tick", 1s, 4s, Do{"t"});
  });
  start();
  run("k", "plan");
  nodes.run_for(6s);
  EXPECT_EQ(text("k"), "ptat");
}

TEST_F(ScriptedTest, AnyNumberOfComputedErrorTextsArrive) {
  int count = 0;
  scripts["refuse"] = [&count](auto&, Ctx&) {
    return fail(Code::not_found, "no such order: " + std::to_string(count));
  };
  start();
  for (; count < 4200; ++count) {
    ASSERT_EQ(ask("k", Do{"refuse"}).error().what, "no such order: " + std::to_string(count));
  }
}

TEST_F(ScriptedTest, ASimulatedNodeLogsThatItsRootGaveUp) {
  struct Broken : actor::Actor<Broken> {
    Broken() { static_cast<void>(std::vector<int>().at(0)); }
  };
  ASSERT_TRUE(nodes.add("a").system().spawn<Broken>());
  nodes.run_for(10s);
  EXPECT_EQ(logged("is being restarted"), 5);
  EXPECT_EQ(logged("the actor system has terminated"), 1);
}

}  // namespace
}  // namespace aspen::durable::test
