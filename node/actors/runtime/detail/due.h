// Controls that a timer of the runtime delivers to a cell. Inner header of cell.cc and
// supervisor.cc.
#pragma once

#include <memory>

#include "node/actors/runtime/detail/cell.h"
#include "node/base/assert.h"

namespace aspen::actor {

// A control that a timer of the runtime delivers.
template <class C>
struct Due {
  TimerId id;
  C what;

  static void run(Cell& cell, Letter& letter) noexcept {
    Due& due = payload<Due>(letter);
    if (cell.timers().deliver(due.id)) cell.on(C(due.what));
    std::destroy_at(&due);
  }
  static void drop(Letter& letter, Code) noexcept { std::destroy_at(&payload<Due>(letter)); }
  static constexpr MessageType type{&run, &drop};
};

template <class C>
TimerId Cell::arm_control(Instant at, C what) {
  ASPEN_ASSERT(at_home());
  const auto source = [its_generation = generation(), what](TimerId fired) noexcept -> Letter& {
    Letter& letter = make_letter(Due<C>::type, Due<C>{fired, what});
    letter.generation = its_generation;
    letter.order = C::order;
    return letter;
  };
  ++timers_;
  return timers().arm({*this, at, Duration::zero()}, source);
}

}  // namespace aspen::actor
