// One thread for work that would block an event loop: disk reads, rendering, and periodic polling
// of state that sends no notifications. It starts on first use and sleeps while it is idle.
//
// Thread: any. Bound: its callers'; each has at most one task queued.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "node/base/time.h"

namespace aspen::platform::posix {

// Runs at every interval, for as long as it exists.
class PeriodicTask {
 public:
  virtual ~PeriodicTask() = default;
  virtual void on_tick() = 0;
};

class BackgroundThread {
 public:
  // `name` is a literal.
  explicit BackgroundThread(const char* name, Duration interval = std::chrono::seconds(1))
      : name_(name), interval_(interval) {}
  // Waits for the running task, and drops the queued ones.
  ~BackgroundThread();
  BackgroundThread(const BackgroundThread&) = delete;
  BackgroundThread& operator=(const BackgroundThread&) = delete;

  void add(std::weak_ptr<PeriodicTask> task);
  // In the order of the calls.
  void run(std::function<void()> task);

 private:
  void start();  // precondition: the lock is held
  void work();
  void tick();

  const char* const name_;
  const Duration interval_;
  std::mutex mutex_;  // of what follows
  std::condition_variable changed_;
  std::vector<std::weak_ptr<PeriodicTask>> periodic_;
  std::deque<std::function<void()>> tasks_;
  bool stopping_ = false;
  std::thread thread_;  // from the first need on
};

}  // namespace aspen::platform::posix
