// What a SimNetwork needs to run in a test without actors: its events, in the order of virtual
// time.
//
// Owner: one test; it outlives the network. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "node/actors/sim/sim_transport.h"
#include "node/base/time.h"

namespace aspen::sim {

class SimEvents {
 public:
  SimEvents() = default;
  SimEvents(const SimEvents&) = delete;
  SimEvents& operator=(const SimEvents&) = delete;

  [[nodiscard]] Schedule schedule() {
    return [this](Duration delay, std::function<void()> run) {
      events_.emplace(std::pair(now_ + delay, ++count_), std::move(run));
    };
  }

  // Runs the next event. False if there is none.
  bool step() {
    if (events_.empty()) return false;
    const auto next = events_.extract(events_.begin());
    now_ = next.key().first;
    next.mapped()();
    return true;
  }
  // False if no event is left, or too many have run, before `done`.
  [[nodiscard]] bool run_until(const std::function<bool()>& done) {
    constexpr int events_max = 2'000'000;
    for (int i = 0; i < events_max; ++i) {
      if (done()) return true;
      if (!step()) return false;
    }
    return false;
  }

 private:
  Instant now_;
  std::uint64_t count_ = 0;
  std::map<std::pair<Instant, std::uint64_t>, std::function<void()>> events_;
};

}  // namespace aspen::sim
