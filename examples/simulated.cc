// A deterministic test on one thread: an hour of virtual time passes in a moment, and the seed
// reproduces any failure.
#include <aspen/sim_system.h>

#include <chrono>
#include <cstdio>

using namespace std::chrono_literals;

struct Beat {};
struct Beats {
  using Reply = int;
};

// Fails at random, on one beat in a thousand.
struct Heart : aspen::Actor<Heart, Beat, Beats> {
  explicit Heart(int& count) : beats(count) {}
  void pre_start(aspen::Context<Heart>& context) { timer = context.every(1s, Beat{}); }
  void on(Beat, aspen::Context<Heart>& context) {
    ++beats;
    if (context.prng().chance(1, 1000)) context.fail({aspen::Code::unavailable, "missed a beat"});
  }
  int on(Beats) { return beats; }
  int& beats;
  aspen::TimerHandle timer;
};

// The invariant for every seed: the actor is restarted after each failure and misses few beats.
bool beats_for_an_hour(std::uint64_t seed) {
  aspen::SimSystem sim({.seed = seed});
  int beats = 0;
  const auto heart = sim.spawn<Heart>({}, std::ref(beats)).value();
  sim.run_for(1h);
  const int counted = sim.ask(heart, Beats{}).value();
  if (counted > 3500 && counted <= 3600) return true;
  std::printf("seed %lu: %d beats\n", static_cast<unsigned long>(seed), counted);
  return false;
}

int main() {
  int good = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) good += beats_for_an_hour(seed) ? 1 : 0;
  std::printf("%d of 20 seeds passed\n", good);
  return good == 20 ? 0 : 1;
}
// prints: 20 of 20 seeds passed
