// What the linker puts in place of the system's clocks, threads, random numbers and syncs, by the
// option --wrap. CMakeLists.txt takes the symbols from this file.
#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <memory>
#include <utility>

#include "tests/sim/sites/world.h"

#ifndef _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT
#error "timed waits must use the monotonic clock"
#endif

// Aligned, because a pointer to a member function at an odd address denotes a virtual function.
#define WRAP(symbol, ...)                                \
  [[gnu::aligned(2)]] __VA_ARGS__ asm("__wrap_" symbol); \
  __VA_ARGS__

extern "C" int real_clock_gettime(clockid_t id, timespec* at) asm("__real_clock_gettime");
extern "C" ssize_t real_pread(int fd, void* to, size_t bytes, off_t at) asm("__real_pread");

namespace aspen::sim::sites::wrapped {
namespace {

constexpr std::int64_t ns_per_second = 1'000'000'000;

World& world() {
  return *World::current;
}

Duration duration_of(const timespec& time) {
  return Duration(time.tv_sec * ns_per_second + time.tv_nsec);
}

Duration time_of(clockid_t id) {
  if (World::current != nullptr)
    return Duration(id == CLOCK_REALTIME ? world().clock.wall().ns : world().clock.now().ns);
  timespec at{};
  real_clock_gettime(id, &at);
  return duration_of(at);
}

bool wait_unlocked(const void* event, pthread_mutex_t* mutex, Instant by) {
  ::pthread_mutex_unlock(mutex);
  const bool notified = world().threads.wait(event, by);
  ::pthread_mutex_lock(mutex);
  return notified;
}

// An access to the backup location, or to a temporary folder.
int access_folder() {
  world().sleep(world().dice.exponential(2 * millisecond));
  errno = EIO;
  return world().now() < world().location_down_until ? -1 : 0;
}

}  // namespace

WRAP("_ZNSt6chrono3_V212steady_clock3nowEv", Duration steady_now()) {
  return time_of(CLOCK_MONOTONIC);
}

WRAP("_ZNSt6chrono3_V212system_clock3nowEv", Duration system_now()) {
  return time_of(CLOCK_REALTIME);
}

WRAP("clock_gettime", int get_time(clockid_t id, timespec* at)) {
  const std::int64_t ns = time_of(id).count();
  *at = {ns / ns_per_second, ns % ns_per_second};
  return 0;
}

WRAP("nanosleep", int sleep_for(const timespec* duration, timespec*)) {
  world().threads.sleep(duration_of(*duration));
  return 0;
}

// The ABI of std::thread::_State, which is private in gcc 14's library.
struct ThreadState {
  virtual ~ThreadState() = default;
  virtual void run() = 0;
};

// A std::thread is its pthread_t, and 0 is none.
WRAP("_ZNSt6thread15_M_start_threadESt10unique_ptrINS_6_StateESt14default_deleteIS1_EEPFvvE",
     void start_thread(pthread_t* thread, std::unique_ptr<ThreadState> state, void (*)())) {
  *thread =
      1 + world().threads.start_thread([body = std::shared_ptr(std::move(state))] { body->run(); });
}

WRAP("_ZNSt6thread4joinEv", void join(pthread_t* thread)) {
  world().threads.join(std::exchange(*thread, 0) - 1);
}

WRAP("pthread_cond_clockwait",
     int wait_until(const void* event, pthread_mutex_t* mutex, clockid_t, const timespec* by)) {
  return wait_unlocked(event, mutex, Instant() + duration_of(*by)) ? 0 : ETIMEDOUT;
}

WRAP("_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE",
     void wait(const void* event, std::unique_lock<std::mutex>& lock)) {
  wait_unlocked(event, lock.mutex()->native_handle(), Instant::never());
}

WRAP("_ZNSt18condition_variable10notify_allEv", void notify_all(const void* event)) {
  world().threads.notify(event);
}

// std::async runs its task in it. The real one keeps a list on the stack.
WRAP("pthread_once", int call_once(pthread_once_t* called, void (*task)())) {
  if (std::exchange(*called, 1) == 0) task();
  return 0;
}

WRAP("getrandom", ssize_t get_random(std::byte* to, size_t bytes, unsigned)) {
  world().entropy.fill({to, bytes});
  return static_cast<ssize_t>(bytes);
}

WRAP("_ZNSt13random_device9_M_getvalEv", unsigned random_number(void*)) {
  return static_cast<unsigned>(world().entropy.u64());
}

WRAP("fsync", int sync_folder(int)) {
  return access_folder();
}

WRAP("fdatasync", int sync_file(int)) {
  return access_folder();
}

WRAP("pread", ssize_t read_file(int fd, void* to, size_t bytes, off_t at)) {
  return at == 0 && access_folder() != 0 ? -1 : real_pread(fd, to, bytes, at);
}

}  // namespace aspen::sim::sites::wrapped
