// How long a client waits for its response. The node's request timeout bounds the wait for a quorum
// and in queues. Work that has begun and grows with the data goes on while the client waits.
//
// A value. Thread: any.
#pragma once

#include <atomic>
#include <memory>

#include "node/base/time.h"
#include "node/port/stage_timer.h"

namespace aspen {

struct ClientWait {
  Instant deadline{};                             // never: the client has set none
  std::weak_ptr<const std::atomic<bool>> gone{};  // expired: there is no client
  StageTimerRef stages{};

  [[nodiscard]] bool waits_at(Instant now) const noexcept {
    const auto left = gone.lock();
    return now < deadline && left != nullptr && !*left;
  }
};

}  // namespace aspen
