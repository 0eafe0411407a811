// Stands in for a server's thread: posted tasks run when the test says so.
#pragma once

#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "node/net/http/executor.h"

namespace aspen::net {

class ManualExecutor final : public http::Executor {
 public:
  void post(std::function<void()> task) override {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
  }
  // Until no task is left. False if there was none.
  bool run() {
    bool any = false;
    for (auto tasks = take(); !tasks.empty(); tasks = take()) {
      any = true;
      for (const std::function<void()>& task : tasks) task();
    }
    return any;
  }
  [[nodiscard]] bool idle() const {
    const std::lock_guard lock(mutex_);
    return tasks_.empty();
  }

 private:
  std::vector<std::function<void()>> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(tasks_, {});
  }

  mutable std::mutex mutex_;
  std::vector<std::function<void()>> tasks_;
};

}  // namespace aspen::net
