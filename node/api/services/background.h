// One thread for what would hold up a server's: reads from the disk, and looks at regular intervals
// at what tells nobody that it changes. It sleeps as long as nobody needs it.
//
// Owner: ClientServices. Thread: any. Bound: what the streams are bounded by: each has one task at
// a time.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "node/base/time.h"

namespace aspen::services {

// Who looks at something again and again, as long as it exists.
class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void look() = 0;
};

class Background {
 public:
  explicit Background(Duration interval) : interval_(interval) {}
  // Waits for what is being done, and drops the rest.
  ~Background();
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  // `watcher` looks at every interval from now on, all in turn.
  void add(std::weak_ptr<Watcher> watcher);
  // In the order of the calls.
  void run(std::function<void()> task);

 private:
  void start();  // precondition: the lock is held
  void work();
  void look();

  const Duration interval_;
  std::mutex mutex_;  // of what follows
  std::condition_variable changed_;
  std::vector<std::weak_ptr<Watcher>> watchers_;
  std::deque<std::function<void()>> tasks_;
  bool stopping_ = false;
  std::thread thread_;  // from the first need on
};

}  // namespace aspen::services
