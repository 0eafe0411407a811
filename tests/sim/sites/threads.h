// Runs programs that block, such as the follower, in virtual time. Each of their threads has a
// stack of its own, and runs as an event of the SimWorld until it waits. system_calls.cc brings the
// waits, clocks and random numbers of the standard library here.
//
// A killed process keeps its memory, so each seed runs in a process of its own.
#pragma once

#include <ucontext.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "node/actors/runtime/sim_system.h"

namespace aspen::sim::sites {

class Threads {
 public:
  using Id = std::size_t;  // a process has the id of its first thread

  explicit Threads(actor::SimWorld& sim) : sim_(sim) {}

  Id start_process(std::function<void()> body) { return start(std::move(body), all_.size()); }
  // In the calling thread's process.
  Id start_thread(std::function<void()> body);
  // As kill -9: none of its threads runs again.
  void kill(Id process);
  [[nodiscard]] bool runs(Id thread) const { return !all_[thread].ended; }

  // Only a thread may call these. False: the time is up.
  bool wait(const void* event, Instant by = Instant::never());
  bool join(Id thread, Instant by = Instant::never());
  void sleep(Duration duration) { wait(nullptr, sim_.now() + duration); }

  void notify(const void* event);

 private:
  struct Thread {
    std::function<void()> body;
    Id process = 0;
    std::unique_ptr<char[]> stack{};
    ucontext_t context{};
    std::uint64_t turns = 0;
    bool ended = false;
  };

  Id start(std::function<void()> body, Id process);
  void resume_at(Instant at, Thread& thread);
  static void enter();

  actor::SimWorld& sim_;
  std::deque<Thread> all_;
  std::multimap<const void*, Thread*> waiting_;
  ucontext_t scheduler_{};
  static inline Thread* current_ = nullptr;
};

}  // namespace aspen::sim::sites
