// What deduplication costs, and that it refuses no new request.
#include "tests/actors/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct Tally {
  int left = 0;
  int answered = 0;
  int failed = 0;
};

// Keeps a request in flight for each message.
class Caller final : public actor::Actor<Caller, Do> {
 public:
  Caller(EntityRef<Scripted> to, bool ids, Tally& tally)
      : to_(std::move(to)), ids_(ids), tally_(tally) {}
  void on(const Do& message, actor::Context<Caller>& context) {
    if (tally_.left == 0) return;
    const std::string id = std::to_string(tally_.left--);
    context.ask(to_.with_request_id(ids_ ? id : ""), message, 1min,
                [message](Caller& self, auto&& reply, auto& own) {
                  ++(reply ? self.tally_.answered : self.tally_.failed);
                  self.on(message, own);
                });
  }

 private:
  EntityRef<Scripted> to_;
  bool ids_;
  Tally& tally_;
};

class ReceiptsTest : public ScriptedTest {
 protected:
  // From the proxy and from the host. The number of answers.
  int flood(const Do& message, bool ids, int in_flight, int total) {
    Tally tally{total};
    for (const char* name : {"client", "a"}) {
      remote::SimNode& node = nodes[name];
      const auto caller = node.system().spawn<Caller>(
          {.mailbox_capacity = 10'000}, node.node().entity<Scripted>("k"), ids, std::ref(tally));
      for (int i = 0; i < in_flight / 2; ++i) caller->tell(message);
    }
    nodes.run_until([&] { return tally.answered + tally.failed == total; }, 10min);
    return tally.answered;
  }
};

TEST_F(ReceiptsTest, ABusyEntityServesANodeWhoseClockIsBehind) {
  const SkewedClock behind(nodes.world(), -1min);
  scripts["large"] = [](auto&, auto&) { return std::string(40'000, 'x'); };
  add("a");
  options.clock = &behind;
  add("client");
  nodes.run_for(1s);
  EXPECT_EQ(flood({"x"}, true, 32, 4000), 4000);
  EXPECT_EQ(flood({"large"}, false, 32, 300), 300);
  EXPECT_EQ(flood({"x"}, false, 5000, 5000), 5000);
  EXPECT_EQ(text("k").size(), 9000U);
}

TEST_F(ReceiptsTest, IdsAtMostDoubleTheBytesAndTheirLogIsBounded) {
  script("set", [](std::string& text, auto&) { text = "8 bytes"; });
  start();
  for (int i = 0; i < 100; ++i) run("k", "set");
  const std::uint64_t without = metrics().host.committed_bytes / 100;
  for (int i = 1000; i < 3500; ++i) {
    ask("k", Do{"set"}, "123e4567-e89b-12d3-a456-42661417" + std::to_string(i)).value();
  }
  EXPECT_LT(metrics().host.committed_bytes / 2500, 2 * without);
  EXPECT_LT(stored("ids/"), 2200);

  nodes.restart("a");
  scripts.clear();
  ask("k", Do{"set"}, "123e4567-e89b-12d3-a456-426614172476").value();  // the 1,024th latest
  EXPECT_EQ(text("k"), "8 bytes");
  nodes.run_for(options.dedup_window);
  run("k", "x");
  EXPECT_EQ(stored("ids/"), 0);
}

TEST_F(ReceiptsTest, ARequestWhoseReplyIsForgottenDoesNotRunAgain) {
  scripts["large"] = [](auto& text, auto&) { return text += "x", std::string(60'000, 'x'); };
  start();
  for (int i = 0; i < 6; ++i) ask("k", Do{"large"}, std::to_string(i)).value();
  EXPECT_EQ(code_of(ask("k", Do{"large"}, "0")), Code::timed_out);
  EXPECT_EQ(text("k"), "xxxxxx");
}

TEST_F(ReceiptsTest, TheyMoveToTheLogAndNoRequestRunsBesideAHostThatReadsNone) {
  start();
  for (const char* id : {"1", "2", "3"}) ask("k", Do{"x"}, id).value();
  const Record record = decode_record(store.contents().items().at(layout.state("k")).value).value();
  EXPECT_TRUE(record.receipts.empty());
  EXPECT_GT(record.forgotten, (nodes.world().wall() + -1s).ns);
  const std::string host = store.contents().items().at(layout.owner(0)).value;
  const store::LeaseId lease =
      store.contents().apply(store::Grant{1h}, nodes.world().now())->lease.id;
  put({layout.host(lease), host, lease});
  nodes.run_for(1s);
  EXPECT_TRUE(
      std::string(ask("k", Do{"x"}, "4").error().what).starts_with("a host of release 0.3"));
}

}  // namespace
}  // namespace aspen::durable::test
