// Effects: retries, results, dead letters and concurrency.
#include "node/actors/durable/mutants.h"
#include "node/actors/runtime/pool.h"
#include "tests/actors/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct Notify {};
namespace sms {
struct Notify {};
}  // namespace sms

struct Service {
  bool hangs = false;
  std::uint32_t failures = 0;  // of each effect
  std::vector<std::pair<Instant, Effect<Charge>>> attempts;
  int notified = 0;
  std::function<void()> first;  // of each attempt
  std::deque<actor::Responder<Do>>* unanswered = nullptr;
};

class Cashier final
    : public actor::Actor<Cashier, Effect<Charge>, Effect<Notify>, Effect<sms::Notify>> {
 public:
  explicit Cashier(Service& service) : service_(service) { service.unanswered = &unanswered_; }
  void on(Effect<Charge>&& effect, actor::Responder<Do>&& to, actor::Context<Cashier>& context) {
    service_.attempts.emplace_back(context.now(), effect);
    if (service_.first) service_.first();
    if (service_.hangs) return unanswered_.push_back(std::move(to));
    if (effect.attempt <= service_.failures) return to.fail({Code::unavailable, "down"});
    to.reply(Do{"$"});
  }
  void on(const Effect<Notify>&) { ++service_.notified; }
  void on(const Effect<sms::Notify>&) {}

 private:
  Service& service_;
  std::deque<actor::Responder<Do>> unanswered_;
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
      EXPECT_EQ(code_of(run_effects<sms::Notify>(node.node(), cashier)), Code::already_exists);
    };
  }
  // One worker, on the host's node.
  void start_with_pool(const EffectOptions& effects) {
    before_host = [this, effects](remote::SimNode& node) {
      const auto pool = node.system().spawn<actor::Pool<Cashier>>(
          {}, actor::PoolOptions{.workers = 1},
          [this] { return std::make_unique<Cashier>(service); });
      must(run_effects<Charge>(node.node(), pool.value(), effects));
    };
    service.hangs = true;
    start();
  }
  // One worker, on the node "worker". The effect of "running" hangs, and that of "queued" waits.
  void start_with_busy_remote_pool(const EffectOptions& effects) {
    before_host = [effects](remote::SimNode& node) {
      must(run_effects<Charge, actor::ProtocolOf<Cashier>>(node.node(), "pool", effects));
    };
    service.hangs = true;
    start();
    remote::SimNode& worker = nodes.add("worker");
    const auto pool = worker.system().spawn<actor::Pool<Cashier>>(
        {}, actor::PoolOptions{.workers = 1},
        [this] { return std::make_unique<Cashier>(service); });
    must(worker.node().expose("pool", actor::jobs_of<actor::ProtocolOf<Cashier>>(pool.value())));
    for (const char* key : {"running", "queued"}) run(key, "pay"), nodes.run_for(1s);
  }
  void cancel_all() {
    for (const PendingEffect& each : pending())
      must(manage(CancelEffect{each.entity, each.idempotency_key}));
  }
  [[nodiscard]] bool told_of_doubt(const std::string& key) {
    return EffectFailed<Charge>{{}, {}, text(key)}.outcome_unknown();
  }
  void answer_first() {
    service.hangs = false;
    service.unanswered->front().reply(Do{"$"});
    nodes.run_for(2s);
  }
  std::vector<PendingEffect> pending() { return manage(ListEffects{}).value().items; }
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

TEST(EffectPoolKey, IsThatOfItsRequest) {
  struct Keyed {
    std::uint64_t account = 0;
    [[nodiscard]] std::uint64_t pool_key() const { return account; }
  };
  EXPECT_EQ((Effect<Keyed>{{7}, "key", "entity"}.pool_key()), 7U);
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
  EXPECT_EQ(letter.kind, MessageKind::effect);
  EXPECT_EQ(letter.text, "Charge(7)");
  EXPECT_EQ(message_as<Charge>(letter).value().cents, 7);
  EXPECT_EQ(code_of(message_as<Do>(letter)), Code::invalid_argument);
  EXPECT_EQ(letter.idempotency_key, service.attempts[0].second.idempotency_key);
  service.failures = 0;
  must(manage(RetryDeadLetter{letter.id}));
  nodes.run_for(1s);
  EXPECT_EQ(text("k"), "7: down$");
  EXPECT_EQ(service.attempts.back().second.idempotency_key,
            service.attempts[0].second.idempotency_key);
}

TEST_F(EffectTest, WhateverItsActorThrowsFailsOnlyTheAttempt) {
  service.first = [this] {
    if (service.attempts.back().second.attempt == 1) throw 0;
    throw std::runtime_error("status 500");
  };
  start();
  post("k", "pay", 10);
  nodes.run_for(1min);
  EXPECT_EQ(dead_letters().at(9).reason, "the effect's actor threw an exception: status 500");
}

TEST_F(EffectTest, DoesNotTimeOutWhileItsActorAnswersEarlierOnes) {
  service.hangs = true;
  start();
  post("k", "pay", 10);
  for (std::size_t i = 0; i < 10; ++i) {
    nodes.run_for(8s);
    service.unanswered->at(i).reply(Do{"$"});
  }
  nodes.run_for(1s);
  EXPECT_EQ(service.attempts.size(), 10U);
  EXPECT_EQ(text("k"), std::string(10, '$'));
}

// So many that the host has to stop starting them.
TEST_F(EffectTest, IsNotRepeatedWhileItsResultCannotBeCommitted) {
  service.hangs = true;
  start();
  for (int i = 0; i < 200; ++i) post(std::to_string(i), "pay", 32);
  nodes.run_for(1s);
  store.faults().full = true;
  service.hangs = false;
  for (actor::Responder<Do>& each : *service.unanswered) each.reply(Do{"$"});
  nodes.run_for(3s);
  EXPECT_LT(service.attempts.size(), 6400U);
  store.faults().full = false;
  nodes.run_for(20s);
  EXPECT_EQ(service.attempts.size(), 6400U);
  EXPECT_EQ(stored("inbox/"), 0);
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

TEST_F(EffectTest, FindsANamedActorAgainAfterItsNodeHasRestarted) {
  before_host = [](remote::SimNode& node) {
    must(run_effects<Charge, actor::ProtocolOf<Cashier>>(node.node(), "cashier"));
  };
  start();
  run("k", "pay");
  const auto serve = [this](remote::SimNode& node) {
    must(
        node.node().expose("cashier", node.system().spawn<Cashier>({}, std::ref(service)).value()));
  };
  nodes.add("worker", {.program = serve, .secret = "secret"});
  nodes.run_for(5s);
  EXPECT_EQ(text("k"), "$");
  nodes["worker"].crash();
  run("k", "pay");
  nodes.restart("worker");
  nodes.run_for(1min);
  EXPECT_EQ(text("k"), "$$");
}

TEST_F(EffectTest, EffectsThatHangDelayNoOtherEntityOrType) {
  service.hangs = true;
  script("notify", [](auto&, Ctx& context) { context.effect(Notify{}); });
  start();
  post("k", "pay", 1500);
  nodes.run_for(1s);
  EXPECT_EQ(service.attempts.size(), 4U);
  service.hangs = false;
  run(neighbour_of("k"), "pay");
  nodes.run_for(100ms);
  EXPECT_EQ(text(neighbour_of("k")), "$");

  service.hangs = true;
  for (int i = 0; i < 50; ++i) post("many-" + std::to_string(i), "pay", 30);
  post("k", "notify");
  nodes.run_for(1s);
  EXPECT_EQ(service.notified, 1);
  EXPECT_EQ(service.attempts.size(), 9U);
  EXPECT_EQ(metrics().effects, 3000U);
  service.hangs = false;
  nodes.run_for(20s);
  EXPECT_EQ(service.attempts.size(), 3009U);
  EXPECT_EQ(text("k"), std::string(1500, '$'));
}

// Each test runs with its guard, and with the mutant that lacks it.
class EffectGuardTest : public EffectTest, public testing::WithParamInterface<bool> {
 protected:
  ~EffectGuardTest() override { mutant_in_force<Mutant> = Mutant::none; }
  static bool mutate(Mutant mutant) {
    if (GetParam()) mutant_in_force<Mutant> = mutant;
    return GetParam();
  }
};
INSTANTIATE_TEST_SUITE_P(Mutated, EffectGuardTest, testing::Bool());

TEST_P(EffectGuardTest, RecordingAnAttemptDoesNotRecreateADeletedEffect) {
  const bool mutated = mutate(Mutant::no_effect_check);
  start_with_pool({});
  const store::Delete backlog{layout.inbox(), prefix_end(layout.inbox())};
  long recreated = 0;
  for (int i = 0; i < 40; ++i) {
    run(std::to_string(i), "pay");
    nodes.run_for(i * 100us);
    store.contents().apply(store::Txn{.then = {backlog}}, nodes.world().now()).value();
    nodes.run_for(1s);
    recreated += stored("inbox/");
  }
  EXPECT_EQ(recreated > 0, mutated);
}

TEST_P(EffectGuardTest, ASlowSuccessIsNotFollowedByItsRetry) {
  const bool mutated = mutate(Mutant::no_probe);
  start_with_busy_remote_pool({.timeout = 1s});
  nodes.run_for(1min);
  answer_first();
  EXPECT_EQ(text("running"), "$");
  EXPECT_EQ(service.attempts.size(), mutated ? 3U : 2U);
}

TEST_F(EffectTest, ALateSuccessEndsTheBackoff) {
  start_with_pool({{2, 1h, 1h}, 1s});
  run("k", "pay");
  nodes.run_for(5s);
  EXPECT_EQ(pending().at(0).failed_attempts, 1U);
  EXPECT_GT(pending().at(0).retry_at.value(), nodes.world().wall() + 29min);
  answer_first();
  EXPECT_EQ(text("k"), "$");
}

TEST_F(EffectTest, ALateSuccessResolvesItsDeadLetterAndWaitingCostsNoAttempt) {
  start_with_pool({{1}, 1s});
  run("k", "pay");
  run("next", "pay");
  nodes.run_for(1min);
  EXPECT_EQ(dead_letters().size(), 1U);
  answer_first();
  EXPECT_EQ(text("k"),
            "7: the effect's actor did not answer in time; an attempt may have taken effect$");
  EXPECT_EQ(text("next"), "$");
  EXPECT_EQ(service.attempts.size(), 2U);
  EXPECT_TRUE(dead_letters().empty());
}

TEST_F(EffectTest, ACancelledEffectDoesNotStartButARunningOneMaySucceed) {
  start_with_pool({});
  for (const char* key : {"running", "queued", "silent"}) run(key, "pay"), nodes.run_for(1s);
  for (const PendingEffect& each : pending()) {
    const CancelEffect cancel{each.entity, each.idempotency_key, each.entity != "silent"};
    must(manage(cancel));
    EXPECT_EQ(code_of(manage(cancel)), Code::not_found);
  }
  nodes.run_for(1s);
  answer_first();
  EXPECT_EQ(text("running"), "$");
  EXPECT_EQ(text("queued"), "7: the effect was cancelled");
  EXPECT_EQ(text("silent"), "");
  EXPECT_EQ(service.attempts.size(), 1U);
  EXPECT_EQ(stored("inbox/"), 0);
}

TEST_P(EffectGuardTest, AnEffectThatARestoreHasUndoneDoesNotStart) {
  const bool mutated = mutate(Mutant::deletion_ignored);
  start_with_pool({});
  run("k", "pay");
  nodes.run_for(1s);
  const Backup backup(store);
  run("undone", "pay");
  nodes.run_for(1s);
  backup.restore_prefix(store, nodes.world().now());
  nodes.run_for(3s);
  answer_first();
  EXPECT_EQ(service.attempts.size(), mutated ? 2U : 1U);
}

TEST_F(EffectTest, PagesListEachPendingEffectOnceAmongReminders) {
  script("wait", [](auto&, Ctx& context) { context.remind("later", 1h, Do{}); });
  start_with_pool({});
  for (int i = 0; i < 100; ++i) run(std::to_string(i), "wait"), post(std::to_string(i), "pay", 3);
  nodes.run_for(1s);
  std::set<std::string> keys;
  for (std::optional<std::string> from = ""; from;) {
    const Page<PendingEffect> page = manage(ListEffects{*from, 7}).value();
    EXPECT_LE(page.items.size(), 7U);
    for (const PendingEffect& each : page.items)
      EXPECT_TRUE(keys.insert(each.idempotency_key).second);
    from = page.next;
  }
  EXPECT_EQ(keys.size(), 300U);
}

TEST_F(EffectTest, ACrashCountsAsAnAttemptAndAnOrderlyStopDoesNot) {
  service.hangs = true;
  start();
  run("k", "pay");
  nodes.run_for(1s);
  nodes["a"].stop();
  for (std::uint32_t attempt = 1; attempt <= 4; ++attempt) {
    nodes.restart("a");
    nodes.run_for(9s);
    EXPECT_EQ(service.attempts.back().second.attempt, attempt);
  }
  nodes.restart("a");
  nodes.run_for(9s);
  EXPECT_EQ(text("k"), "7: the host failed during the attempt; an attempt may have taken effect");
}

namespace provider {
struct Charge {
  using Reply = Do;
  int cents = 0;
};
struct Gateway : actor::Actor<Gateway, Effect<Charge>> {
  void on(const Effect<Charge>& effect, actor::Responder<Do>&& to, actor::Context<Gateway>&) {
    effect.attempt == 1 ? void(unanswered = std::move(to)) : to.reply(Do{"$"});
  }
  actor::Responder<Do> unanswered;
};
}  // namespace provider

TEST_F(EffectTest, ARemoteActorMayUseAnotherNamespace) {
  before_host = [](remote::SimNode& node) {
    must(run_effects<Charge, actor::ProtocolOf<Cashier>>(node.node(), "gateway"));
  };
  start();
  remote::SimNode& worker = nodes.add("worker");
  must(worker.node().expose("gateway", worker.system().spawn<provider::Gateway>().value()));
  run("k", "pay");
  nodes.run_for(35s);
  EXPECT_EQ(text("k"), "$");
}

TEST_F(EffectTest, ACancellationThatRacesWithTheHandlerNeverHidesASuccess) {
  start_with_pool({});
  const auto hides_one = [this](const std::string& prefix) {
    for (int i = 0; i < 40; ++i) {
      const std::string key = prefix + std::to_string(i);
      run(key, "pay");
      nodes.run_for(50ms);
      const PendingEffect effect = pending().at(0);
      nodes.world().schedule(nodes.world().now() + i * 500us,
                             [this] { service.unanswered->back().reply(Do{"$"}); });
      static_cast<void>(manage(CancelEffect{key, effect.idempotency_key}));
      nodes.run_for(2s);
      if (text(key) != "$") return true;
    }
    return false;
  };
  EXPECT_FALSE(hides_one("k"));
  mutant_in_force<Mutant> = Mutant::running_attempt_ignored;
  EXPECT_TRUE(hides_one("m"));
  mutant_in_force<Mutant> = Mutant::none;
}

TEST_F(EffectTest, EffectsRunAgainAfterABacklogWasDeletedFromAFullStore) {
  service.hangs = true;
  start();
  for (int i = 0; i < 130; ++i) post(std::to_string(i), "pay", 32);
  nodes.run_for(1s);
  store.faults().full = true;
  answer_first();
  for (actor::Responder<Do>& each : *service.unanswered) each.reply(Do{"$"});
  nodes.run_until([this] { return service.attempts.size() >= 4096; }, 1min);
  const store::Delete backlog{layout.inbox(), prefix_end(layout.inbox())};
  store.contents().apply(store::Txn{.then = {backlog}}, nodes.world().now()).value();
  store.faults().full = false;
  run("k", "pay");
  nodes.run_for(3s);
  EXPECT_EQ(text("k"), "$");
}

TEST_P(EffectGuardTest, ACancellationAfterACrashSaysThatTheOutcomeIsUnknown) {
  const bool mutated = mutate(Mutant::doubt_forgotten);
  start_with_busy_remote_pool({});
  nodes.crash("a");
  cancel_all();
  nodes.restart("a");
  nodes.run_for(10s);
  EXPECT_EQ(told_of_doubt("running"), !mutated);
  EXPECT_EQ(dead_letters().empty(), mutated);
}

TEST_F(EffectTest, ACancellationAfterAHandoverSaysThatTheOutcomeIsUnknown) {
  start_with_busy_remote_pool({});
  nodes["a"].stop();
  nodes.restart("a");
  nodes.run_for(2s);
  cancel_all();
  nodes.run_for(1s);
  EXPECT_TRUE(told_of_doubt("running"));
}

TEST_F(EffectTest, ACancellationIsDefiniteOnlyIfTheActorsNodeConfirmsIt) {
  start_with_busy_remote_pool({});
  cancel_all();
  nodes.run_for(1s);
  EXPECT_EQ(text("queued"), "7: the effect was cancelled");
  nodes.run_for(1min);
  EXPECT_TRUE(told_of_doubt("running"));
  EXPECT_EQ(message_as<Charge>(dead_letters().at(0)).value().cents, 7);
  answer_first();
  EXPECT_TRUE(text("running").ends_with("$"));
  EXPECT_TRUE(dead_letters().empty());
  EXPECT_EQ(service.attempts.size(), 1U);
}

TEST_F(EffectTest, ADefiniteFailureDoesNotHideAnEarlierUnknownOutcome) {
  start_with_busy_remote_pool({{3, 1min, 1min}});
  nodes.crash("worker");
  nodes.run_for(20s);
  nodes["a"].stop();
  nodes.restart("a");
  nodes.run_for(4min);
  EXPECT_TRUE(told_of_doubt("running")) << text("running");
}

TEST_P(EffectGuardTest, AnAttemptDoesNotStartWhileItsHostIsDisconnected) {
  const bool mutated = mutate(Mutant::runs_without_host);
  start_with_busy_remote_pool({{1}});
  nodes.cut("a", "worker");
  nodes.run_for(2s);
  answer_first();
  EXPECT_EQ(service.attempts.size(), mutated ? 2U : 1U);
  nodes.heal();
  nodes.run_for(5s);
  EXPECT_EQ(text("running") + text("queued"), "$$");
  EXPECT_EQ(service.attempts.size(), 2U);
}

TEST_P(EffectGuardTest, AFullRemoteMailboxDoesNotMakeARunningAttemptLookSkipped) {
  const bool mutated = mutate(Mutant::attempt_waits_encoded);
  before_host = [](remote::SimNode& node) {
    must(run_effects<Charge, actor::ProtocolOf<Cashier>>(node.node(), "cashier", {{1}}));
  };
  service.hangs = true;
  start();
  remote::SimNode& worker = nodes.add("worker");
  const auto cashier = worker.system().spawn<Cashier>({.mailbox_capacity = 1}, std::ref(service));
  must(worker.node().expose("cashier", cashier.value()));
  post("k", "pay", 20);
  nodes.run_for(10s);
  ASSERT_EQ(service.attempts.size(), 20U);
  cancel_all();
  nodes.run_for(1s);
  EXPECT_EQ(text("k").empty(), !mutated);
}

TEST_P(EffectGuardTest, AnAttemptInAFullStoreIsInDoubtForTheNextOwner) {
  const bool mutated = mutate(Mutant::full_store_no_trace);
  start_with_pool({{2, 10s, 10s}});
  service.hangs = false;
  service.failures = 1;
  for (const char* key : {"one", "two"}) run(key, "pay");
  nodes.run_for(1s);
  store.faults().full = true;
  nodes.run_for(11s);
  ASSERT_EQ(service.attempts.size(), 4U);
  nodes.crash("a");
  store.faults().full = false;
  // As after a host has begun a new epoch, and a prefix move has rewritten all keys.
  if (!mutated) put({layout.attempts(), hex(1)});
  const Backup moved(store);
  const store::Delete all{layout.root(), prefix_end(layout.root())};
  store.contents().apply(store::Txn{.then = {all}}, nodes.world().now()).value();
  moved.restore_prefix(store, nodes.world().now());
  // One is cancelled, and the other fails its last attempt.
  must(manage(CancelEffect{"one", service.attempts[0].second.idempotency_key}));
  service.failures = 2;
  nodes.restart("a");
  run("later", "pay");
  nodes.run_for(20s);
  EXPECT_EQ(told_of_doubt("one"), !mutated);
  EXPECT_EQ(told_of_doubt("two"), !mutated);
  EXPECT_EQ(text("later"), "7: down");
}

}  // namespace
}  // namespace aspen::durable::test
