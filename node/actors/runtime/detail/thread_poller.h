// A poller that serves nothing and can be woken: for workers without input and output.
#pragma once

#include "node/actors/runtime/detail/thread_gate.h"
#include "node/port/poller.h"

namespace aspen::actor {

class ThreadPoller final : public Poller {
 public:
  void wait(Duration longest) override;
  void wake() noexcept override;

 private:
  enum State : std::uint32_t { awake, asleep, woken };
  ThreadWord state_{awake};
};

}  // namespace aspen::actor
