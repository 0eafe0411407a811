#include "node/api/services/background.h"

#include <chrono>
#include <utility>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::services {

Background::~Background() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void Background::add(std::weak_ptr<Watcher> watcher) {
  const std::lock_guard lock(mutex_);
  watchers_.push_back(std::move(watcher));
  start();
  changed_.notify_all();
}

void Background::run(std::function<void()> task) {
  ASPEN_ASSERT(task != nullptr);
  const std::lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
  start();
  changed_.notify_all();
}

void Background::start() {
  if (thread_.joinable() || stopping_) return;
  thread_ = std::thread([this] {
    name_this_thread("services");
    work();
  });
}

void Background::work() {
  auto next_look = std::chrono::steady_clock::now() + interval_;
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    if (!tasks_.empty()) {
      std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      lock.unlock();
      task();
      task = nullptr;  // what it holds ends outside of the lock
      lock.lock();
    } else if (watchers_.empty()) {
      changed_.wait(lock);
      next_look = std::chrono::steady_clock::now() + interval_;
    } else {
      changed_.wait_until(lock, next_look);
    }
    if (std::chrono::steady_clock::now() < next_look) continue;
    lock.unlock();
    look();
    lock.lock();
    next_look = std::chrono::steady_clock::now() + interval_;
  }
}

void Background::look() {
  std::vector<std::shared_ptr<Watcher>> present;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(watchers_, [&present](const std::weak_ptr<Watcher>& each) {
      std::shared_ptr<Watcher> watcher = each.lock();
      const bool gone = watcher == nullptr;
      if (!gone) present.push_back(std::move(watcher));
      return gone;
    });
  }
  for (const auto& watcher : present) watcher->look();
}

}  // namespace aspen::services
