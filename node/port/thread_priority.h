// CPU priority of threads that do background work. On Linux the nice value belongs to the thread.
#pragma once

#include <unistd.h>

namespace aspen {

// Adds `steps` to the nice value of the calling thread. Only a thread's first call has an effect.
inline void lower_priority_of_this_thread(int steps) noexcept {
  [[maybe_unused]] static thread_local const int lowered = ::nice(steps);
}

}  // namespace aspen
