// SIGTERM and SIGINT as something that main waits for.
#pragma once

#include <signal.h>

namespace aspen::platform::posix {

// Blocks both for this thread and those that it starts, so that only who waits for the set receives
// them; a closed pipe is an error of the write and no signal. Before any thread starts.
[[nodiscard]] sigset_t block_stop_signals() noexcept;

}  // namespace aspen::platform::posix
