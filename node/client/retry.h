// The one retry loop of callers that block. Thread: any.
#pragma once

#include <thread>

#include "node/base/time.h"

namespace aspen::client {

// Repeats `call()` after `pause` while it fails and `again(failure)` is true. `again` may reword
// the failure.
[[nodiscard]] auto retry(Duration pause, const auto& call, const auto& again) {
  for (;; std::this_thread::sleep_for(pause)) {
    auto outcome = call();
    if (outcome || !again(outcome.error())) return outcome;
  }
}

}  // namespace aspen::client
