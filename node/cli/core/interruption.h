// What ends a command that would go on for ever: SIGINT, SIGTERM, SIGHUP, or nobody who reads its
// output any more. Signals that were ignored when the command began, as under nohup, stay so.
//
// Owner: the command; made before the first thread starts, since it blocks the signals for this
// thread and those that it starts. A thread of its own receives them.
#pragma once

#include <signal.h>

#include <functional>
#include <mutex>
#include <stop_token>
#include <thread>

namespace aspen::cli {

class Interruption {
 public:
  struct Signal {
    int number = 0;
    bool from_terminal = false;  // whose foreground processes all got it
  };

  // `output`: a descriptor whose reader counts; -1: none does.
  explicit Interruption(int output);
  ~Interruption();
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;

  // Requested when the command is to end.
  [[nodiscard]] std::stop_token token() const noexcept { return stop_.get_token(); }

  // From now on `receiver` gets the signals instead, one at a time, from another thread, and a
  // reader that is gone does not matter; an empty one gives them back to the token.
  void pass_to(std::function<void(Signal)> receiver);

 private:
  void receive(int output);
  void receive_signal();

  std::stop_source stop_;
  std::mutex mutex_;
  std::function<void(Signal)> receiver_;  // under the mutex
  sigset_t before_{};
  int signals_ = -1;  // signalfd
  int done_ = -1;     // eventfd: the thread ends
  struct sigaction broken_pipe_before_ {};
  std::thread thread_;
};

// For a command that a signal ends at once, whatever it is blocked on: runs the stop callbacks of
// token() first, and then lets the signal end the process. Made before the first thread starts.
class CleanupOnSignal {
 public:
  CleanupOnSignal();

  [[nodiscard]] std::stop_token token() const noexcept { return stop_.get_token(); }

 private:
  std::stop_source stop_;
  Interruption interruption_{-1};
};

}  // namespace aspen::cli
