// A bank account that outlives its process. Usage: account DIRECTORY
#include <aspen/durable.h>
#include <aspen/remote.h>
#include <aspen/store.h>

#include <cstdio>

// clang-format off
struct Deposit { long cents; };
struct Transfer { std::string to; long cents; };
struct Balance {};

struct Account : aspen::Durable<Account, Deposit, Transfer, Balance> {
  struct State { long cents = 0; } state;
  long on(Deposit d) { return state.cents += d.cents; }    // the reply leaves after the commit
  long on(Balance) const { return state.cents; }           // a query writes nothing
  void on(Transfer t, aspen::Context<Account>& context) {
    state.cents -= t.cents;
    context.entity<Account>(t.to).post(Deposit{t.cents});  // same commit; takes effect once
  }
};
// clang-format on

int main(int argc, char** argv) {
  if (argc != 2) return std::fputs("usage: account DIRECTORY\n", stderr), 2;
  const auto node =
      aspen::TcpNode::start({.name = "bank", .secret = "sixteen or more bytes"}).value();
  const aspen::StoreRef store = aspen::open_store(node->system(), {argv[1]}).value();
  if (!aspen::use_store(*node, store) || !node->host<Account>("accounts")) return 1;

  const auto alice = node->entity<Account>("alice");
  node->system().ask(alice, Deposit{100}).value();
  if (!node->system().ask(alice, Transfer{"bob", 30})) return 1;
  std::printf("alice has %ld\n", node->system().ask(alice, Balance{}).value());
}
// prints: alice has 70
