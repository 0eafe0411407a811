// A bank on four nodes that crash, stop, pause and are partitioned, with skewed clocks and a store
// that loses, delays and refuses, and is restored from backups. Posts and effects fail, and the
// nodes roll to a release with another state. ASPEN_BANK_SEEDS sets the number of seeds.
#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>

#include "node/actors/durable/layout.h"
#include "node/actors/durable/mutants.h"
#include "node/actors/durable/sim.h"
#include "tests/actors/durable/sim_bank.h"
#include "tests/actors/durable/sim_tools.h"
#include "tests/support/first_seed.h"

namespace aspen::durable::test::bank {
namespace {

using namespace std::chrono_literals;

enum class Outcome : std::uint8_t { unknown, acknowledged, refused };
struct Order {
  std::string account;
  std::string to;  // empty: a deposit; or `outside`
  long cents = 0;
  Outcome outcome = Outcome::unknown;
  bool restored = false;  // a restore may have undone it
};
struct Place {
  std::uint64_t id;
};

template <class Account>
class Teller final : public actor::Actor<Teller<Account>, Place> {
 public:
  Teller(remote::Node& node, std::vector<Order>& orders) : node_(node), orders_(orders) {}
  void on(Place place, actor::Context<Teller>& context) {
    const Order& order = orders_[place.id];
    const auto account = node_.entity<Account>(order.account)
                             .with_request_id(place.id % 2 == 0 ? std::to_string(place.id) : "");
    const auto note = [id = place.id](Teller& self, auto&& reply, auto&) {
      if (!reply && outcome_unknown(reply.error().code)) return;
      self.orders_[id].outcome = reply ? Outcome::acknowledged : Outcome::refused;
    };
    context.ask(account, Transfer{place.id, order.to, order.cents}, 6s, note);
  }

 private:
  remote::Node& node_;
  std::vector<Order>& orders_;
};

class Bank {
 public:
  explicit Bank(std::uint64_t seed) : nodes_({.seed = seed}), prng_(seed), world_{Prng(~seed)} {
    for (const std::string& name : names_) {
      const auto skew = std::chrono::milliseconds(prng_.below(3000));
      const DurableOptions options{.lease = 2s,
                                   .idle_after = prng_.chance(1, 2) ? 200ms : 60s,
                                   .clock = &clocks_.emplace_back(nodes_.world(), skew),
                                   .retry = retry};
      nodes_.add(name, {.program = [=, this](remote::SimNode& node) {
                   must(use_store(node, store_, options));
                   upgrading_ ? start<NewAccount>(node) : start<OldAccount>(node);
                 }});
    }
  }

  // The first violation; empty if there is none.
  std::string run() {
    for (int step = 0; step < 500 && violation_.empty(); ++step) {
      upgrading_ = step >= 250;
      if (upgrading_ && step % 20 == 10 && step < 330)
        upgrade(names_.at(static_cast<std::size_t>(step - 250) / 20));
      if (prng_.chance(1, 20)) disturb();
      if (prng_.chance(1, backup_ ? 10 : 250)) backup_ ? restore() : back_up();
      if (prng_.chance(1, 250) && !backup_) restore_under_way();
      for (std::uint64_t n = prng_.below(3); n > 0; --n) place_order();
      nodes_.run_for(std::chrono::microseconds(prng_.chance(1, 2) ? 1500 : prng_.below(150'000)));
      check_owners();
    }
    heal();
    for (const std::string& name : names_) {
      if (!nodes_[name].running()) nodes_.restart(name);
    }
    world_.repaired = true;
    nodes_.run_for(15s);
    check_owners();
    if (violation_.empty()) retry_dead_letters();
    if (violation_.empty()) audit();
    return violation_;
  }
  [[nodiscard]] long count(Outcome outcome) const {
    return std::ranges::count(orders_, outcome, &Order::outcome);
  }
  long effects = 0;
  long dead_letters = 0;
  long restores = 0;

 private:
  static constexpr std::uint64_t accounts = 12;
  static constexpr RetryPolicy retry{4, 100ms, 1s};

  template <class Account>
  void start(remote::SimNode& node) {
    const auto payer = node.system().spawn<Payer>({}, std::ref(world_)).value();
    must(run_effects<Payout>(node.node(), payer, {retry, 500ms}));
    must(node.node().host<Account>("accounts", &world_));
    tellers_[node.setup.node.name] =
        node.system().spawn<Teller<Account>>({}, std::ref(node.node()), std::ref(orders_)).value();
  }
  void upgrade(const std::string& name) {
    if (nodes_[name].running() && !nodes_[name].system().paused()) nodes_[name].stop();
    nodes_.restart(name);
  }

  const std::string& any_node() { return names_[prng_.below(names_.size())]; }
  void require(bool holds, const std::string& otherwise) {
    if (!holds && violation_.empty()) violation_ = otherwise;
  }

  void place_order() {
    const std::string& name = any_node();
    if (!nodes_[name].running()) return;
    Order order{std::to_string(prng_.below(accounts)), {}, static_cast<long>(prng_.below(100))};
    if (prng_.chance(2, 3)) order.to = std::to_string(prng_.below(accounts));
    if (prng_.chance(1, 6)) order.to = outside;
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

  // ---- restores

  void back_up() {
    backup_.emplace(store_);
    settled_.clear();
    for (const Order& order : orders_) settled_.push_back(order.outcome != Outcome::unknown);
  }
  void restore() {
    check_owners();
    const Backup backup = *std::exchange(backup_, std::nullopt);
    const Instant now = nodes_.world().now();
    prng_.chance(1, 2) ? backup.restore(store_, now) : backup.restore_prefix(store_, now);
    ++restores;
    seen_ = store_.contents().revision();
    owners_.clear();
    for (const auto& [key, item] : store_.contents().items()) owners_[key] = item.lease;
    settled_.resize(orders_.size());
    for (std::size_t id = 0; id < orders_.size(); ++id) orders_[id].restored |= !settled_[id];
    if (!upgrading_ && !orders_.empty()) check_query(orders_.back().account);
  }
  // Only what is in flight is undone, so some hosts lose none of their own commits.
  void restore_under_way() {
    back_up();
    for (int i = 0; i < 2; ++i) place_order();
    nodes_.run_for(std::chrono::microseconds(prng_.between(4000, 12'000)));
    restore();
  }
  void check_query(const std::string& account) {
    remote::SimNode& node = nodes_[any_node()];
    if (!node.running() || node.system().paused()) return;
    const auto books = node.system().ask(node.node().entity<OldAccount>(account), Audit{}, 200ms);
    const auto item = store_.contents().items().find(layout_.state(account));
    if (!books || item == store_.contents().items().end()) return;
    InCents stored;
    std::string unknown;
    const std::string bytes = decode_record(item->second.value)->state.value_or("");
    require(StateCodec<InCents>::read(bytes, stored, unknown) &&
                books->books.requests.size() <= stored.books.requests.size(),
            "a query saw what the restored store lacks");
  }

  // ---- checks

  // From the store's history: whoever writes a state holds the lease of the shard's key.
  void check_owners() {
    const Instant now = nodes_.world().now();
    store_.contents().watch({"/", "0", seen_, 0s}, now,
                            store::Done::calling([this](Result<store::Response>&& changes) {
                              seen_ = changes.value().revision;
                              for (const store::Event& event : changes->events) observe(event);
                            }));
    store_.contents().notify(now);
    for (const auto& [id, key] : std::exchange(world_.attempts, {})) {
      require(committed_effects_.contains(key), "an effect ran without its commit");
      effect_keys_[id].insert(key);
    }
  }
  void observe(const store::Event& event) {
    const std::string& key = event.item.key;
    if (key.starts_with(layout_.control())) owners_[key] = event.item.lease;
    if (!event.deleted && layout_.slot_of(key)) {
      committed_effects_.insert(decode_mail(event.item.value)->effect.value_or(""));
    }
    if (!event.deleted && key.starts_with(layout_.dead(""))) {
      const std::string payload = decode_mail(event.item.value)->payload;
      const auto credit = remote::decoded<Credit>(payload, nullptr, remote::Format::named);
      if (credit) given_up_.insert(credit->id);
    }
    if (key.starts_with(layout_.state("")))
      written_.push_back(key.substr(layout_.state("").size()));
    if (event.deleted || !key.starts_with(layout_.root() + "commits/")) return;
    for (const std::string& account : std::exchange(written_, {})) {
      const std::string lane = layout_.lane(owners_[layout_.owner(shard_of(account))], 0);
      require(key.starts_with(lane.substr(0, lane.size() - 1)), "a deposed owner committed");
    }
  }

  void retry_dead_letters() {
    actor::System& system = nodes_["a"].system();
    const AdminRef manager = admin<NewAccount>(nodes_["a"].node());
    const Page<DeadLetter> page = system.ask(manager, ListDeadLetters{}).value();
    for (const DeadLetter& each : page.items) must(system.ask(manager, RetryDeadLetter{each.id}));
    dead_letters += std::ssize(page.items);
    nodes_.run_for(5s);
    check_owners();
  }

  void audit() {
    std::map<std::string, Books> books;
    long money = 0;
    for (std::uint64_t i = 0; i < accounts; ++i) {
      remote::SimNode& node = nodes_[any_node()];
      const auto found =
          node.system().ask(node.node().entity<NewAccount>(std::to_string(i)), Audit{});
      if (!found) return require(false, std::string("no audit: ") + found.error().what);
      money += found->balance;
      books[std::to_string(i)] = found->books;
    }
    for (std::uint64_t id = 0; id < orders_.size(); ++id) {
      const Order& order = orders_[id];
      const Outcome outcome = order.restored ? Outcome::unknown : order.outcome;
      const long times = std::ranges::count(books[order.account].requests, id);
      require(times <= 1, "a request counted twice");
      require(times == 1 || outcome != Outcome::acknowledged, "a request was lost");
      require(times == 0 || outcome != Outcome::refused, "a refused request counted");
      if (order.to.empty()) money -= times * order.cents;
      if (order.to == outside) money += times * order.cents;
    }
    require(money == 0, "money was not conserved");
    for (std::uint64_t id = 0; id < orders_.size(); ++id) {
      const Order& order = orders_[id];
      const long times = std::ranges::count(books[order.account].requests, id);
      if (order.to == outside) audit_payout(id, times, books[order.account]);
      if (order.to == outside || order.to.empty()) continue;
      require(std::ranges::count(books[order.to].credits, id) == times,
              "a post did not count once");
      require(posts(order, books[order.account].requests) == posts(order, books[order.to].credits),
              "posts were reordered");
    }
  }
  void audit_payout(std::uint64_t id, long times, const Books& books) {
    const auto keys = std::ssize(effect_keys_[id]);
    effects += times;
    require(times == 0 || world_.paid.contains(id), "an effect was lost");
    require(keys == times || orders_[id].restored, "an effect had not exactly one key");
    require(std::ranges::count(books.payouts, id) == times, "a result did not count once");
  }
  // Those between the two accounts of `like` that never were dead letters.
  std::vector<std::uint64_t> posts(const Order& like, std::vector<std::uint64_t> ids) const {
    std::erase_if(ids, [&](std::uint64_t id) {
      return orders_[id].account != like.account || orders_[id].to != like.to ||
             given_up_.contains(id);
    });
    return ids;
  }

  const std::vector<std::string> names_{"a", "b", "c", "d"};
  const Layout layout_{"/durable/", "accounts"};
  std::vector<Order> orders_;
  std::deque<SkewedClock> clocks_;
  remote::SimNodes nodes_;
  store::SimStore store_{nodes_.world()};
  Prng prng_;
  World world_;
  bool upgrading_ = false;
  std::optional<Backup> backup_;
  std::vector<bool> settled_;  // the orders that were answered before the backup
  std::set<std::string> committed_effects_;
  std::map<std::uint64_t, std::set<std::string>> effect_keys_;
  std::set<std::uint64_t> given_up_;
  std::map<std::string, actor::Recipient<Place>> tellers_;
  store::Revision seen_ = 1;
  std::map<std::string, store::LeaseId> owners_;
  std::vector<std::string> written_;
  std::string violation_;
};

TEST(BankTest, EveryAcknowledgedRequestCountsExactlyOnce) {
  const char* const wanted = std::getenv("ASPEN_BANK_SEEDS");
  const long seeds = wanted != nullptr ? std::stol(wanted) : 20;
  std::map<std::string, long> sums;
  const auto first = static_cast<long>(support::first_seed());
  for (long seed = first; seed < first + seeds; ++seed) {
    Bank bank(static_cast<std::uint64_t>(seed));
    EXPECT_EQ(bank.run(), "") << "seed " << seed;
    sums["acknowledged"] += bank.count(Outcome::acknowledged);
    sums["unknown"] += bank.count(Outcome::unknown);
    sums["effects"] += bank.effects;
    sums["dead letters"] += bank.dead_letters;
    sums["restores"] += bank.restores;
  }
  for (const auto& [name, sum] : sums) {
    std::printf("%s in %ld seeds: %ld\n", name.c_str(), seeds, sum);
    EXPECT_GT(sum, name == "acknowledged" ? 100 * seeds : 0) << name;
  }
}

bool causes(Mutant mutant, const std::string& violation) {
  mutant_in_force<Mutant> = mutant;
  bool found = false;
  for (std::uint64_t seed = 1; seed <= 300 && !found; ++seed) found = Bank(seed).run() == violation;
  mutant_in_force<Mutant> = Mutant::none;
  return found;
}

TEST(BankTest, NoticesMutants) {
  EXPECT_TRUE(causes(Mutant::no_fence, "a deposed owner committed"));
  EXPECT_TRUE(causes(Mutant::outbox_after_commit, "money was not conserved"));
  EXPECT_TRUE(causes(Mutant::no_duplicate_check, "a request counted twice"));
  EXPECT_TRUE(causes(Mutant::no_receipt_log, "a request counted twice"));
  EXPECT_TRUE(causes(Mutant::no_version_check, "money was not conserved"));
  EXPECT_TRUE(causes(Mutant::no_restore_check, "a query saw what the restored store lacks"));
  EXPECT_TRUE(causes(Mutant::no_record_check, "a query saw what the restored store lacks"));
  EXPECT_TRUE(causes(Mutant::no_mail_check, "money was not conserved"));
  EXPECT_TRUE(causes(Mutant::posts_overtake, "posts were reordered"));
  EXPECT_TRUE(causes(Mutant::no_dead_letter, "money was not conserved"));
  EXPECT_TRUE(causes(Mutant::effect_before_commit, "an effect ran without its commit"));
  EXPECT_TRUE(causes(Mutant::effect_not_retried, "an effect was lost"));
  EXPECT_TRUE(causes(Mutant::unstable_effect_key, "an effect had not exactly one key"));
}

}  // namespace
}  // namespace aspen::durable::test::bank
