// The counter of docs/actors/, and what else tests tell it: so much that its sum may wrap.
#pragma once

#include <numeric>
#include <vector>

#include "node/actors/runtime/actor.h"

namespace aspen::remote {

struct Add {
  int by;
};
struct Sum {
  using Reply = int;
};
struct All {
  using Reply = std::vector<int>;
};
struct Quit {};

struct Counter : actor::Actor<Counter, Add, Sum, All, Quit> {
  unsigned sum = 0;
  std::vector<int> added;
  void on(Add add) {
    sum += static_cast<unsigned>(add.by);
    added.push_back(add.by);
  }
  int on(Sum) { return static_cast<int>(sum); }
  std::vector<int> on(All) { return added; }
  void on(Quit, actor::Context<Counter>& context) { context.stop(); }
};
using CounterProtocol = actor::ProtocolOf<Counter>;
using CounterRef = actor::RefTo<Counter>;

// What All gives after 1, 2, ... `last` were added.
inline std::vector<int> up_to(int last) {
  std::vector<int> numbers(static_cast<std::size_t>(last));
  std::iota(numbers.begin(), numbers.end(), 1);
  return numbers;
}

}  // namespace aspen::remote
