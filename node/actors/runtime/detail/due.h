// Controls that a timer of the runtime delivers to a cell. Inner header of cell.cc and
// supervisor.cc.
#pragma once

#include <memory>

#include "node/actors/runtime/detail/cell.h"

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
class DueSource final : public TimerSource {
 public:
  DueSource(std::uint32_t generation, C what) : generation_(generation), what_(what) {}
  Letter& make(TimerId id) noexcept override {
    Letter& letter = make_letter(Due<C>::type, Due<C>{id, what_});
    letter.generation = generation_;
    letter.order = C::order;
    return letter;
  }

 private:
  std::uint32_t generation_;
  C what_;
};

template <class C>
TimerId Cell::arm_control(Instant at, C what) {
  ++timers_;
  return timers().arm({*this, at, Duration::zero()},
                      std::make_unique<DueSource<C>>(generation(), what));
}

}  // namespace aspen::actor
