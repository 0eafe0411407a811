#include "node/platform/posix/background_thread.h"

#include <chrono>
#include <utility>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::platform::posix {

BackgroundThread::~BackgroundThread() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void BackgroundThread::add(std::weak_ptr<PeriodicTask> task) {
  const std::lock_guard lock(mutex_);
  periodic_.push_back(std::move(task));
  start();
  changed_.notify_all();
}

void BackgroundThread::run(std::function<void()> task) {
  ASPEN_ASSERT(task != nullptr);
  const std::lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
  start();
  changed_.notify_all();
}

void BackgroundThread::start() {
  if (thread_.joinable() || stopping_) return;
  thread_ = std::thread([this] {
    name_this_thread(name_);
    work();
  });
}

void BackgroundThread::work() {
  auto next_tick = std::chrono::steady_clock::now() + interval_;
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    if (!tasks_.empty()) {
      std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      lock.unlock();
      task();
      task = nullptr;  // what it holds ends outside of the lock
      lock.lock();
    } else if (periodic_.empty()) {
      changed_.wait(lock);
      next_tick = std::chrono::steady_clock::now() + interval_;
    } else {
      changed_.wait_until(lock, next_tick);
    }
    if (std::chrono::steady_clock::now() < next_tick) continue;
    lock.unlock();
    tick();
    lock.lock();
    next_tick = std::chrono::steady_clock::now() + interval_;
  }
}

void BackgroundThread::tick() {
  std::vector<std::shared_ptr<PeriodicTask>> present;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(periodic_, [&present](const std::weak_ptr<PeriodicTask>& each) {
      std::shared_ptr<PeriodicTask> task = each.lock();
      const bool gone = task == nullptr;
      if (!gone) present.push_back(std::move(task));
      return gone;
    });
  }
  for (const auto& task : present) task->on_tick();
}

}  // namespace aspen::platform::posix
