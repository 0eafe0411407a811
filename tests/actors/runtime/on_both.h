// For what docs/actors/guarantees.md guarantees: one law that holds in the simulator and on
// threads. It tells and asks actors from outside, as main() does.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/runtime/thread_system.h"

namespace aspen::actor {

using Words = std::vector<std::string>;

// What actors of several threads have done.
class Diary {
 public:
  void add(const std::string& word) {
    const std::lock_guard<std::mutex> lock(mutex_);
    words_.push_back(word);
  }
  Words take() {
    const std::lock_guard<std::mutex> lock(mutex_);
    return std::exchange(words_, {});
  }

 private:
  std::mutex mutex_;
  Words words_;
};

// Calls `law(system, diary)` for 50 seeds of the simulator, and for one and two threads. Actors
// outlive the call, but not the diary: whatever else they use they own.
template <class Law>
void on_both(const Law& law) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Diary diary;
    SimSystem sim({.seed = seed});
    law(sim, diary);
  }
  for (std::size_t workers = 1; workers <= 2; ++workers) {
    SCOPED_TRACE(std::to_string(workers) + " workers");
    Diary diary;
    ThreadSystem system(ThreadOptions{.system = {.workers = workers}});
    system.start();
    law(system, diary);
  }
}

}  // namespace aspen::actor
