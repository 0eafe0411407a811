// Two releases of one type of entity. The second migrates the state that the first has stored.
#include <aspen/durable_sim.h>

#include <cstdio>
#include <map>
#include <string>

struct Deposit {
  long cents;
};

struct StateV1 {
  long cents = 0;
};
struct State {
  static constexpr int durable_version = 2;
  static State migrate(const StateV1& old) { return {{{"USD", old.cents}}}; }
  std::map<std::string, long> balances;
};

struct OldAccount : aspen::Durable<OldAccount, Deposit> {
  StateV1 state;
  long on(Deposit deposit) { return state.cents += deposit.cents; }
};
struct Account : aspen::Durable<Account, Deposit> {
  State state;
  long on(Deposit deposit) { return state.balances["USD"] += deposit.cents; }
};

template <class Release>
void deposit(aspen::SimNode& node, aspen::SimStore& store) {
  if (!aspen::use_store(node, store) || !node.node().host<Release>("accounts")) return;
  const auto balance = node.system().ask(node.node().entity<Release>("alice"), Deposit{100});
  std::puts(balance ? std::to_string(*balance).c_str() : balance.error().what);
  node.stop();
}

int main() {
  aspen::SimNodes nodes;
  aspen::SimStore store(nodes.world());
  deposit<OldAccount>(nodes.add("before"), store);
  deposit<Account>(nodes.add("upgraded"), store);
  deposit<OldAccount>(nodes.add("rolled-back"), store);
}
// prints: 100
// prints: 200
// prints: StateV1 has durable_version 1, but the stored state has 2: upgrade this host
