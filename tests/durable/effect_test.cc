// Effects: retries, results, dead letters and concurrency.
#include "tests/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct Notify {};

struct Service {
  bool hangs = false;
  std::uint32_t failures = 0;  // of each effect
  std::vector<std::pair<Instant, Effect<Charge>>> attempts;
  int notified = 0;
};

class Cashier final : public actor::Actor<Cashier, Effect<Charge>, Effect<Notify>> {
 public:
  explicit Cashier(Service& service) : service_(service) {}
  void on(Effect<Charge>&& effect, actor::Responder<Do>&& to, actor::Context<Cashier>& context) {
    service_.attempts.emplace_back(context.now(), effect);
    if (service_.hangs) return unanswered_.push_back(std::move(to));
    if (effect.attempt <= service_.failures) return to.fail({Code::unavailable, "down"});
    to.reply(Do{"$"});
  }
  void on(const Effect<Notify>&) { ++service_.notified; }

 private:
  Service& service_;
  std::vector<actor::Responder<Do>> unanswered_;
};

class EffectTest : public ScriptedTest {
 protected:
  EffectTest() {
    script("pay", [](auto&, Ctx& context) { context.effect(Charge{7}); });
    before_host = [this](remote::SimNode& node) {
      const auto cashier = node.system().spawn<Cashier>({}, std::ref(service)).value();
      EXPECT_EQ(code_of(run_effects<Charge>(node.node(), cashier, {.retry = {0}})),
                Code::invalid_argument);
      must(run_effects<Charge>(node.node(), cashier, {{4, 1s, 1min}, 10s, 8}));
      must(run_effects<Notify>(node.node(), cashier));
    };
  }
  Service service;
};

TEST_F(EffectTest, IsRetriedWithBackoffUnderOneKeyAndItsResultComesBack) {
  service.failures = 3;
  start();
  run("k", "pay");
  nodes.run_for(1min);
  ASSERT_EQ(service.attempts.size(), 4U);
  EXPECT_LT(service.attempts[1].first - service.attempts[0].first, 1200ms);
  EXPECT_GE(service.attempts[3].first - service.attempts[2].first, 2s);
  const Effect<Charge>& last = service.attempts[3].second;
  EXPECT_EQ(last.idempotency_key, service.attempts[0].second.idempotency_key);
  EXPECT_EQ(last.entity, "k");
  EXPECT_EQ(last.request.cents, 7);
  EXPECT_EQ(text("k"), "$");
  EXPECT_EQ(stored("inbox/"), 0);
}

TEST_F(EffectTest, DoesNotRunWithoutItsCommit) {
  script("regret", [](auto&, Ctx& context) { context.effect(Charge{}), throw 0; });
  start();
  EXPECT_FALSE(ask("k", Do{"regret"}));
  store.faults().full = true;
  EXPECT_FALSE(ask("k", Do{"pay"}));
  store.faults().full = false;
  nodes.run_for(5s);
  EXPECT_TRUE(service.attempts.empty());
}

TEST_F(EffectTest, EndsAsADeadLetterOfWhichTheEntityIsTold) {
  service.failures = 4;
  start();
  run("k", "pay");
  nodes.run_for(1min);
  EXPECT_EQ(text("k"), "7: down");
  const DeadLetter letter = dead_letters().at(0);
  EXPECT_EQ(letter.kind, MailKind::effect);
  EXPECT_EQ(letter.text, "Charge(7)");
  service.failures = 0;
  must(manage(RetryDeadLetter{letter.id}));
  nodes.run_for(1s);
  EXPECT_EQ(text("k"), "7: down$");
  EXPECT_EQ(service.attempts.back().second.idempotency_key,
            service.attempts[0].second.idempotency_key);
}

TEST_F(EffectTest, WaitsForAHostThatHasItsActor) {
  const auto with_actor = std::exchange(before_host, {});
  start();
  run("k", "pay");
  nodes.run_for(1s);
  EXPECT_EQ(logged("call run_effects<Charge>()"), 1);
  with_actor(nodes["a"]);
  nodes.run_for(10s);
  EXPECT_EQ(text("k"), "$");
}

TEST_F(EffectTest, AServiceThatHangsDelaysNoOtherEffect) {
  service.hangs = true;
  script("notify", [](auto&, Ctx& context) { context.effect(Notify{}); });
  start();
  post("k", "pay", 1500);
  post("k", "notify");
  nodes.run_for(2s);
  EXPECT_EQ(service.notified, 1);
  EXPECT_EQ(service.attempts.size(), 8U);
  EXPECT_EQ(metrics().effects, 1500U);
  service.hangs = false;
  nodes.run_for(20s);
  EXPECT_EQ(service.attempts.size(), 1508U);
  EXPECT_EQ(text("k"), std::string(1500, '$'));
}

}  // namespace
}  // namespace aspen::durable::test
