// Three hosts of the bank share a payment service that never fails, but is slow or overloaded. The
// seed chooses the service and one kind of fault. ASPEN_BANK_SEEDS sets the number of seeds.
#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>

#include "node/actors/durable/layout.h"
#include "node/actors/durable/mutants.h"
#include "node/actors/runtime/pool.h"
#include "tests/actors/durable/sim_bank.h"
#include "tests/actors/durable/sim_tools.h"
#include "tests/support/first_seed.h"

namespace aspen::durable::test::bank {
namespace {

using namespace std::chrono_literals;

constexpr Duration payout_timeout = 500ms;
using Calls = std::map<std::uint64_t, std::vector<std::uint32_t>>;  // the attempts of each payout

struct Settle {};
// Pays at once, and answers after its latency. If `serial`, each call waits for the one before.
class SlowPayer final : public actor::Actor<SlowPayer, Effect<Payout>, Settle> {
 public:
  SlowPayer(Calls& calls, Duration latency, bool serial)
      : calls_(calls), latency_(latency), serial_(serial) {}
  void on(Effect<Payout>&& effect, actor::Responder<PaidOut>&& to,
          actor::Context<SlowPayer>& context) {
    calls_[effect.request.id].push_back(effect.attempt);
    last_ = (serial_ ? std::max(last_, context.now()) : context.now()) + latency_;
    open_.push_back(
        {effect.request.id, std::move(to), context.after(last_ - context.now(), Settle{})});
  }
  void on(Settle) {
    const auto due =
        std::ranges::find_if(open_, [](const Open& each) { return !each.timer.active(); });
    due->to.reply(PaidOut{due->id});
    open_.erase(due);
  }

 private:
  struct Open {
    std::uint64_t id;
    actor::Responder<PaidOut> to;
    actor::TimerHandle timer;
  };
  Calls& calls_;
  Duration latency_;
  bool serial_;
  Instant last_;
  std::deque<Open> open_;
};

class LoadedBank {
 public:
  static constexpr std::uint64_t payouts = 300;

  explicit LoadedBank(std::uint64_t seed)
      : service_(static_cast<Service>(seed % 4)),
        fault_(static_cast<Fault>(seed / 4 % 3)),
        world_{Prng(seed), true},
        nodes_({.seed = seed}) {
    remote::SimNode& provider = nodes_.add("provider");
    payer_ = spawn_service(provider.system());
    must(provider.node().expose("payer", payer_));
    // Neither a wait for a pool nor a handover may cost an attempt.
    const RetryPolicy retry{pooled() && fault_ == Fault::handover ? 1U : 6U, 20ms, 200ms};
    const auto program = [this, retry](remote::SimNode& node) {
      must(use_store(node, store_, {.lease = 2s}));
      must(run_effects<Payout, Payer>(node.node(), "payer",
                                      {retry, payout_timeout, pooled() ? 16U : 8U}));
      must(node.node().host<OldAccount>("accounts", &world_));
    };
    for (const char* name : {"a", "b", "c"}) nodes_.add(name, {.program = program});
    nodes_.run_for(1s);
  }

  // The first violation; empty if there is none.
  std::string run() {
    for (std::uint64_t i = 0; i < accounts; ++i) must(ask(i, Transfer{0, {}, payouts}));
    // Another client is ahead in the queue.
    for (int i = 0; i < 50; ++i)
      must(payer_.request(Effect<Payout>{{payouts}, {}, {}}, actor::Responder<PaidOut>()));
    for (std::uint64_t id = 0; id < payouts; ++id) must(ask(id, Transfer{id, outside, 1}));
    cancel_some();
    nodes_.run_for(std::chrono::milliseconds(world_.prng.below(2000)));
    disturb();
    for (int i = 0; i < 300 && !manage(ListEffects{.limit = 1})->items.empty(); ++i)
      nodes_.run_for(1s);
    nodes_.run_for(3s);
    return audit();
  }
  std::size_t call_count = 0;

 private:
  enum class Service : std::uint8_t { long_queue, short_queue, own_queue, slower_than_timeout };
  enum class Fault : std::uint8_t { handover, crash, prefix_restore };
  using Payer = actor::ProtocolOf<SlowPayer>;
  static constexpr std::uint64_t accounts = 30;

  [[nodiscard]] bool pooled() const { return service_ <= Service::short_queue; }
  actor::Ref<Payer> spawn_service(actor::System& system) {
    const bool serial = service_ != Service::slower_than_timeout;
    const Duration latency = std::chrono::milliseconds(serial ? world_.prng.between(20, 40)
                                                              : world_.prng.between(700, 1400));
    const auto make = [=, this] { return std::make_unique<SlowPayer>(calls_, latency, serial); };
    if (!pooled()) return system.spawn_from<SlowPayer>({}, make).value();
    const actor::PoolOptions options{.workers = 1,
                                     .waiting_max = service_ == Service::long_queue ? 1024U : 8U};
    return actor::jobs_of<Payer>(system.spawn<actor::Pool<SlowPayer>>({}, options, make).value());
  }
  template <class M>
  Result<ReplyOf<OldAccount, M>> ask(std::uint64_t id, const M& message) {
    return nodes_["a"].system().ask(
        nodes_["a"].node().entity<OldAccount>(std::to_string(id % accounts)), message);
  }
  template <class M>
  Result<typename M::Reply> manage(const M& request) {
    return nodes_["a"].system().ask(admin<OldAccount>(nodes_["a"].node()), request);
  }

  void cancel_some() {
    const Page<PendingEffect> page = manage(ListEffects{}).value();
    for (const PendingEffect& each : page.items) {
      const std::uint64_t id = message_as<Payout>(each).value().id;
      if (!pooled() || !each.in_flight || id % 8 != 0) continue;
      if (!manage(CancelEffect{each.entity, each.idempotency_key})) continue;
      nodes_.run_for(5ms);  // for the way to the provider's node
      cancelled_[id] = calls_[id].size();
    }
    nodes_.run_for(payout_timeout);
  }

  void disturb() {
    if (fault_ == Fault::crash) return nodes_.crash("c");
    if (fault_ == Fault::handover) return nodes_["c"].stop();
    const Backup backup(store_);
    for (std::uint64_t i = 0; i < 3; ++i) must(ask(i, Transfer{0, std::to_string(i + 7), 5}));
    backup.restore_prefix(store_, nodes_.world().now());
  }

  std::string audit() {
    for (const auto& [id, earlier_calls] : cancelled_) {
      if (calls_[id].size() > earlier_calls) return "a cancelled effect ran";
    }
    for (const std::string& line : nodes_.log()) {
      if (line.find("dead letter") != std::string::npos) return "an effect was reported as failed";
    }
    long money = payouts;
    std::multiset<std::uint64_t> results;
    for (std::uint64_t i = 0; i < accounts; ++i) {
      const InCents account = ask(i, Audit{}).value();
      money += account.balance;
      results.insert(account.books.payouts.begin(), account.books.payouts.end());
    }
    if (money != accounts * payouts) return "money was not conserved";
    for (std::uint64_t id = 0; id < payouts; ++id) {
      const std::vector<std::uint32_t>& attempts = calls_[id];
      call_count += attempts.size();
      if (results.count(id) != (cancelled_.contains(id) && attempts.empty() ? 0U : 1U))
        return "a result did not count once";
      if (fault_ == Fault::crash && std::ranges::count(attempts, 1U) > 1)
        return "a crash was not counted";
    }
    return call_count * 10 > payouts * 11 ? "the service got too many calls" : "";
  }

  Service service_;
  Fault fault_;
  World world_;
  Calls calls_;
  actor::Ref<Payer> payer_;
  std::map<std::uint64_t, std::size_t> cancelled_;  // with the number of its calls by then
  remote::SimNodes nodes_;
  store::SimStore store_{nodes_.world()};
};

TEST(BankLoadTest, ASlowServiceGetsAboutOneCallForEachEffect) {
  const char* const wanted = std::getenv("ASPEN_BANK_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::stoul(wanted) : 12;
  std::size_t most = 0;
  for (std::uint64_t seed = support::first_seed(); seed < support::first_seed() + seeds; ++seed) {
    LoadedBank bank(seed);
    EXPECT_EQ(bank.run(), "") << "seed " << seed << ", " << bank.call_count << " calls";
    most = std::max(most, bank.call_count);
  }
  std::printf("at most %zu calls for %lu effects\n", most, LoadedBank::payouts);
}

// In this seed the entity's shard moves 650 ms after the conflict.
TEST(BankLoadTest, ASuccessWhoseCommitConflictsWithACancellationIsCommittedPromptly) {
  EXPECT_EQ(LoadedBank(441).run(), "");
}

TEST(BankLoadTest, NoticesMutants) {
  const auto violation_of = [](Mutant mutant, std::uint64_t seed) {
    mutant_in_force<Mutant> = mutant;
    std::string violation = LoadedBank(seed).run();
    mutant_in_force<Mutant> = Mutant::none;
    return violation;
  };
  EXPECT_EQ(violation_of(Mutant::queue_time_counts, 12), "an effect was reported as failed");
  EXPECT_EQ(violation_of(Mutant::handover_counted, 12), "an effect was reported as failed");
  EXPECT_EQ(violation_of(Mutant::rejection_counts, 1), "an effect was reported as failed");
  EXPECT_EQ(violation_of(Mutant::cancelled_attempt_runs, 12), "a cancelled effect ran");
  EXPECT_EQ(violation_of(Mutant::crash_not_counted, 6), "a crash was not counted");
  EXPECT_NE(violation_of(Mutant::unlimited_retries, 3), "");
  EXPECT_NE(violation_of(Mutant::late_success_ignored, 3), "");
}

}  // namespace
}  // namespace aspen::durable::test::bank
