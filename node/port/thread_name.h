// What a thread is called in `top -H` and /proc/PID/task/*/comm. A thread begins with the name of
// the one that starts it, so each of ours names itself before it does anything else.
//
// Any thread. The system keeps the first 15 characters of a name.
#pragma once

#include <pthread.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <thread>

namespace aspen {

inline void name_this_thread(std::string_view name) noexcept {
  constexpr std::size_t kept_max = 15;  // a longer name would be refused
  static_cast<void>(
      ::pthread_setname_np(::pthread_self(), std::string(name.substr(0, kept_max)).c_str()));
}

// Does `work` on a thread of that name and waits for its end. For libraries that start threads
// without naming them: those keep the name.
template <class Work>
void do_on_thread(std::string_view name, const Work& work) {
  std::thread([&] {
    name_this_thread(name);
    work();
  }).join();
}

}  // namespace aspen
