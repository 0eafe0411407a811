// The lock of the few things that threads share beside mailboxes: the registry, the list of actors,
// the depot of message blocks. Held for a few instructions, never while anything is called, but for
// System::on_worker_made.
#pragma once

#include <mutex>

namespace aspen::actor {

using ThreadLock = std::mutex;
using ThreadLockGuard = std::lock_guard<std::mutex>;
// Held around a callback, which may cancel itself.
using CallbackLock = std::recursive_mutex;
using CallbackLockGuard = std::lock_guard<std::recursive_mutex>;

}  // namespace aspen::actor
