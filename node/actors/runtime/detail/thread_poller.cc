#include "node/actors/runtime/detail/thread_poller.h"

namespace aspen::actor {

void ThreadPoller::wait(Duration longest) {
  if (longest == Duration::zero()) return;
  std::uint32_t state = awake;
  if (state_.compare_exchange_strong(state, asleep))
    sleep_on(state_, asleep, moment_after(longest));
  state_.exchange(awake);  // and sees what was done before the wake
}

void ThreadPoller::wake() noexcept {
  if (state_.exchange(woken) == asleep) wake_sleepers(state_);
}

}  // namespace aspen::actor
