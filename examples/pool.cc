// A worker pool. When a worker fails, its caller gets an error and the pool restarts the worker.
#include <aspen/actor.h>
#include <aspen/pool.h>

#include <cstdio>
#include <memory>
#include <stdexcept>

struct Square {
  using Reply = int;
  int of;
};

struct Squarer : aspen::Actor<Squarer, Square> {
  int on(Square square) {
    if (square.of == 13) throw std::runtime_error("not that one");
    return square.of * square.of;
  }
};

int main() {
  aspen::ThreadSystem system;
  const auto pool = system.spawn<aspen::Pool<Squarer>>({}, aspen::PoolOptions{.workers = 3},
                                                       [] { return std::make_unique<Squarer>(); });
  const auto squarer = aspen::jobs_of<aspen::ProtocolOf<Squarer>>(pool.value());
  int sum = 0;
  int lost = 0;
  for (int i = 1; i <= 20; ++i) {
    const auto squared = system.ask(squarer, Square{i});
    sum += squared.value_or(0);
    lost += squared ? 0 : 1;
  }
  std::printf("%d, and %d lost\n", sum, lost);
}
// prints: 2701, and 1 lost
