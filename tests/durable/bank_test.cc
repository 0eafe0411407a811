// A bank on four nodes that crash, stop, pause and are partitioned, with skewed clocks and a store
// that loses, delays and refuses. ASPEN_BANK_SEEDS sets the number of seeds.
#include "tests/durable/bank.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>

#include "node/durable/layout.h"
#include "node/durable/mutants.h"
#include "node/durable/sim.h"
#include "tests/support/first_seed.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct SkewedClock final : Clock {
  SkewedClock(const Clock& its_clock, Duration its_skew) : clock(its_clock), skew(its_skew) {}
  [[nodiscard]] Instant now() const noexcept override { return clock.now(); }
  [[nodiscard]] WallTime wall() const noexcept override { return clock.wall() + skew; }
  const Clock& clock;
  Duration skew;
};

enum class Outcome : std::uint8_t { unknown, acknowledged, refused };
struct Order {
  std::string account;
  std::string to;  // empty: a deposit
  long cents = 0;
  Outcome outcome = Outcome::unknown;
};
struct Place {
  std::uint64_t id;
};

class Teller final : public actor::Actor<Teller, Place> {
 public:
  Teller(remote::Node& node, std::vector<Order>& orders) : node_(node), orders_(orders) {}
  void on(Place place, actor::Context<Teller>& context) {
    const Order& order = orders_[place.id];
    const auto account = node_.entity<Account>(order.account);
    const auto note = [id = place.id](Teller& self, auto&& reply, auto&) {
      if (!reply && outcome_unknown(reply.error().code)) return;
      self.orders_[id].outcome = reply ? Outcome::acknowledged : Outcome::refused;
    };
    if (order.to.empty()) {
      context.ask(account, Deposit{place.id, order.cents}, 6s, note);
    } else {
      context.ask(account, Transfer{place.id, order.to, order.cents}, 6s, note);
    }
  }

 private:
  remote::Node& node_;
  std::vector<Order>& orders_;
};

class Bank {
 public:
  explicit Bank(std::uint64_t seed) : nodes_({.seed = seed}), prng_(seed) {
    for (const std::string& name : names_) {
      const auto skew = std::chrono::milliseconds(prng_.below(3000));
      const DurableOptions options{.lease = 2s,
                                   .idle_after = prng_.chance(1, 2) ? 200ms : 60s,
                                   .clock = &clocks_.emplace_back(nodes_.world(), skew)};
      nodes_.add(
          name, {.program = [=, this](remote::SimNode& node) {
            must(use_store(node, store_, options));
            must(node.node().host<Account>("accounts"));
            tellers_[name] =
                node.system().spawn<Teller>({}, std::ref(node.node()), std::ref(orders_)).value();
          }});
    }
  }

  // The first violation; empty if there is none.
  std::string run() {
    for (int step = 0; step < 500 && violation_.empty(); ++step) {
      if (prng_.chance(1, 20)) disturb();
      for (std::uint64_t n = prng_.below(3); n > 0; --n) place_order();
      nodes_.run_for(std::chrono::microseconds(prng_.chance(1, 2) ? 1500 : prng_.below(150'000)));
      check_owners();
    }
    heal();
    for (const std::string& name : names_) {
      if (!nodes_[name].running()) nodes_.restart(name);
    }
    nodes_.run_for(15s);
    check_owners();
    if (violation_.empty()) audit();
    return violation_;
  }
  [[nodiscard]] long count(Outcome outcome) const {
    return std::ranges::count(orders_, outcome, &Order::outcome);
  }

 private:
  static constexpr std::uint64_t accounts = 12;

  const std::string& any_node() { return names_[prng_.below(names_.size())]; }
  void require(bool holds, const std::string& otherwise) {
    if (!holds && violation_.empty()) violation_ = otherwise;
  }

  void place_order() {
    const std::string& name = any_node();
    if (!nodes_[name].running()) return;
    Order order{std::to_string(prng_.below(accounts)), {}, static_cast<long>(prng_.below(100))};
    if (prng_.chance(2, 3)) order.to = std::to_string(prng_.below(accounts));
    orders_.push_back(order);
    tellers_[name].tell(Place{orders_.size() - 1});
  }

  void disturb() {
    const std::string& name = any_node();
    remote::SimNode& node = nodes_[name];
    store::SimStoreFaults& faults = store_.faults();
    if (!node.running()) return nodes_.restart(name);
    const std::uint64_t fault = prng_.below(13);
    if (fault < 2) node.crash();
    if (fault == 2 && !node.system().paused()) node.stop();
    if (fault == 3) node.system().pause();
    if (fault == 4) nodes_.network().part({name});
    if (fault == 5) faults.cut_off.insert(name);
    if (fault == 6) faults.lost_requests_percent = faults.lost_replies_percent = 8;
    if (fault == 7) faults.late_requests_percent = 20;
    if (fault == 8) (prng_.chance(1, 2) ? faults.full : faults.down) = true;
    if (fault >= 9) heal();
  }

  void heal() {
    nodes_.heal();
    store_.faults() = {};
    for (const std::string& name : names_) {
      if (nodes_[name].running()) nodes_[name].system().resume();
    }
  }

  // From the store's history: whoever writes a state holds the lease of the shard's key.
  void check_owners() {
    const Instant now = nodes_.world().now();
    store_.contents().watch({"/", "0", seen_, 0s}, now,
                            store::Done::calling([this](Result<store::Response>&& changes) {
                              seen_ = changes.value().revision;
                              for (const store::Event& event : changes->events) observe(event);
                            }));
    store_.contents().notify(now);
  }
  void observe(const store::Event& event) {
    const std::string& key = event.item.key;
    if (key.starts_with(layout_.control())) owners_[key] = event.item.lease;
    if (key.starts_with(layout_.state("")))
      written_.push_back(key.substr(layout_.state("").size()));
    if (event.deleted || !key.starts_with(layout_.root() + "commits/")) return;
    for (const std::string& account : std::exchange(written_, {})) {
      const std::string lane = layout_.lane(owners_[layout_.owner(shard_of(account))], 0);
      require(key.starts_with(lane.substr(0, lane.size() - 1)), "a deposed owner committed");
    }
  }

  void audit() {
    std::map<std::string, Ledger> ledgers;
    long money = 0;
    for (std::uint64_t i = 0; i < accounts; ++i) {
      remote::SimNode& node = nodes_[any_node()];
      const auto ledger =
          node.system().ask(node.node().entity<Account>(std::to_string(i)), Audit{});
      if (!ledger) return require(false, std::string("no audit: ") + ledger.error().what);
      money += ledger->cents;
      ledgers[std::to_string(i)] = *ledger;
    }
    for (std::uint64_t id = 0; id < orders_.size(); ++id) {
      const Order& order = orders_[id];
      const int times = ledgers[order.account].requests[id];
      require(times <= 1, "a request counted twice");
      require(times == 1 || order.outcome != Outcome::acknowledged, "a request was lost");
      require(times == 0 || order.outcome != Outcome::refused, "a refused request counted");
      if (order.to.empty()) money -= times * order.cents;
    }
    require(money == 0, "money was not conserved");
    for (std::uint64_t id = 0; id < orders_.size(); ++id) {
      const Order& order = orders_[id];
      if (order.to.empty()) continue;
      require(ledgers[order.to].credits[id] == ledgers[order.account].requests[id],
              "a post did not count once");
      require(ledgers[order.to].out_of_order == 0, "posts were reordered");
    }
  }

  const std::vector<std::string> names_{"a", "b", "c", "d"};
  const Layout layout_{"/durable/", "accounts"};
  std::vector<Order> orders_;
  std::deque<SkewedClock> clocks_;
  remote::SimNodes nodes_;
  store::SimStore store_{nodes_.world()};
  Prng prng_;
  std::map<std::string, actor::RefTo<Teller>> tellers_;
  store::Revision seen_ = 1;
  std::map<std::string, store::LeaseId> owners_;
  std::vector<std::string> written_;
  std::string violation_;
};

TEST(BankTest, EveryAcknowledgedRequestCountsExactlyOnce) {
  const char* const wanted = std::getenv("ASPEN_BANK_SEEDS");
  const long seeds = wanted != nullptr ? std::stol(wanted) : 20;
  long acknowledged = 0;
  long unknown = 0;
  const auto first = static_cast<long>(support::first_seed());
  for (long seed = first; seed < first + seeds; ++seed) {
    Bank bank(static_cast<std::uint64_t>(seed));
    EXPECT_EQ(bank.run(), "") << "seed " << seed;
    acknowledged += bank.count(Outcome::acknowledged);
    unknown += bank.count(Outcome::unknown);
  }
  std::printf("%ld seeds: %ld acknowledged, %ld unknown\n", seeds, acknowledged, unknown);
  EXPECT_GT(acknowledged, 100 * seeds);
  EXPECT_GT(unknown, 0);
}

std::string first_violation(Mutant mutant) {
  mutant_in_force<Mutant> = mutant;
  std::string violation;
  for (std::uint64_t seed = 1; seed <= 50 && violation.empty(); ++seed)
    violation = Bank(seed).run();
  mutant_in_force<Mutant> = Mutant::none;
  return violation;
}

TEST(BankTest, NoticesMutants) {
  EXPECT_EQ(first_violation(Mutant::no_fence), "a deposed owner committed");
  EXPECT_EQ(first_violation(Mutant::outbox_after_commit), "money was not conserved");
  EXPECT_EQ(first_violation(Mutant::no_duplicate_check), "a request counted twice");
}

}  // namespace
}  // namespace aspen::durable::test
