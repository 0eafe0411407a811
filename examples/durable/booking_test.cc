// The booking service under the simulator: thirty orders compete for twenty seats while nodes crash
// and the store loses replies.
#include "booking.h"

#include <aspen/durable_sim.h>

#include <cstdio>
#include <cstdlib>

#include "payments.h"

using namespace booking;
using namespace std::chrono_literals;

void must(const aspen::Result<void>& result) {
  if (!result) std::puts(result.error().what), std::exit(1);
}

// Whether each seat ends up either paid for once, or free.
bool seats_add_up(std::uint64_t seed) {
  PaymentService payments;
  aspen::SimNodes nodes({.seed = seed});
  aspen::SimStore store(nodes.world());
  const auto program = [&](aspen::SimNode& node) {
    must(aspen::use_store(node, store));
    const auto cashier = node.system().spawn<Cashier>({}, &payments).value();
    must(aspen::run_effects<Charge>(node.node(), cashier));
    must(node.node().host<Order>("orders"));
    must(node.node().host<Show>("shows"));
  };
  for (const char* name : {"a", "b", "c"}) nodes.add(name, {.program = program});
  store.faults().lost_replies_percent = 5;

  aspen::System& system = nodes["a"].system();
  const auto show = nodes["a"].node().entity<Show>("hamlet");
  const auto order = [&](int i) { return nodes["a"].node().entity<Order>(std::to_string(i)); };
  system.ask(show, AddSeats{20}, 60s).value();
  for (int i = 0; i < 30; ++i) {
    must(system.ask(order(i), Book{"hamlet", 1}, 60s));
    if (i % 10 == 5) nodes.restart(i == 15 ? "b" : "c");
  }
  nodes.run_for(30s);
  int paid = 0;
  for (int i = 0; i < 30; i += 2) paid += system.ask(order(i), Pay{}, 60s) ? 1 : 0;
  if (system.ask(show, FreeSeats{}, 60s).value() != 0) return false;
  nodes.crash("b");
  nodes.run_for(time_to_pay + 30s);
  return paid >= 5 && std::ssize(payments.charges) == paid &&
         system.ask(show, FreeSeats{}, 60s).value() == 20 - paid;
}

int main() {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    if (!seats_add_up(seed)) return std::printf("seed %lu fails\n", seed), 1;
  }
  std::puts("no seat is lost or sold twice");
}
// prints: no seat is lost or sold twice
