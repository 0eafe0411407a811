// Runs tasks on a server's thread. Connections have no locks, so whatever finishes on another
// thread gets back to its request this way.
#pragma once

#include <cstddef>
#include <functional>

namespace aspen::net::http {

class Executor {
 public:
  // Any thread. Tasks run in the order in which they were posted.
  virtual void post(std::function<void()> task) = 0;

  // The server's thread. Call hold() before a later post(), and release() after the last one: a
  // stopping server waits until every hold is released.
  void hold() noexcept { ++holds_; }
  void release() noexcept { --holds_; }
  [[nodiscard]] std::size_t holds() const noexcept { return holds_; }

 protected:
  ~Executor() = default;

 private:
  std::size_t holds_ = 0;
};

}  // namespace aspen::net::http
