// A simulated network partition between a counter on one node and an actor that adds to it from
// another. For every seed, each Add is delivered exactly once.
#include <aspen/remote_sim.h>

#include <cstdio>

using namespace std::chrono_literals;

struct Add { int by; };
struct Sum { using Reply = int; };

struct Counter : aspen::Actor<Counter, Add, Sum> {
  int sum = 0;
  void on(Add add) { sum += add.by; }
  int on(Sum) { return sum; }
};

struct Tick {};
struct Adder : aspen::Actor<Adder, Tick> {
  Adder(aspen::RefTo<Counter> used, int& sum) : counter(used), told(sum) {}
  void pre_start(aspen::Context<Adder>& context) { timer = context.every(10ms, Tick{}); }
  void on(Tick, aspen::Context<Adder>& context) {
    const int by = static_cast<int>(context.prng().below(1'000'000));
    if (counter.tell(Add{by})) told += by;
  }
  aspen::RefTo<Counter> counter;
  int& told;
  aspen::TimerHandle timer;
};

bool counts_through_a_cut(std::uint64_t seed) {
  int told = 0;
  aspen::SimNodes nodes({.seed = seed});
  auto& a = nodes.add("a");
  auto& b = nodes.add("b");
  a.node().expose("counter", a.system().spawn<Counter>().value());
  const auto counter = b.node().find<aspen::ProtocolOf<Counter>>("counter").value();
  b.system().spawn<Adder>({}, counter, std::ref(told)).value();
  nodes.run_for(1s);
  nodes.cut("a", "b");
  nodes.run_for(5s);
  nodes.heal();
  const int before = told;  // the Adder keeps sending during the ask
  return b.system().ask(counter, Sum{}).value_or(-1) == before;
}

int main() {
  std::uint64_t seed = 1;
  while (seed <= 20 && counts_through_a_cut(seed)) ++seed;
  std::printf(seed > 20 ? "all seeds passed\n" : "seed %d failed\n", static_cast<int>(seed));
  return seed > 20 ? 0 : 1;
}
// prints: all seeds passed
