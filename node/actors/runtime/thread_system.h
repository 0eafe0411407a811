// Actors on worker threads. A worker sleeps in its Poller when none of its actors is runnable.
//
//   int main() {
//     ThreadSystem system;
//     const auto counter = system.spawn<Counter>().value();
//     counter.tell(Add{42});
//     std::printf("%d\n", system.ask(counter, Sum{}).value());
//   }
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "node/actors/runtime/system.h"
#include "node/port/clock.h"
#include "node/port/poller.h"

namespace aspen::actor {

// A handler that does not return, and what its actor keeps from running.
struct HangEvent {
  std::string name;  // of the actor; empty if unnamed
  std::string_view type;
  Duration time;  // since it was first seen
};

struct ThreadOptions {
  SystemOptions system = {};
  // One per worker, in their order; missing or null: a poller that serves nothing but wakes.
  std::vector<Poller*> pollers = {};
  // What the thread of each worker is called (port/thread_name.h); missing: "worker-N".
  std::vector<std::string> names = {};
  // How long an idle worker polls before it sleeps. Worth it only if it has a processor of its own.
  Duration spin = Duration::zero();
  // A handler does not return although its thread is to end. Called once, on the thread that stops
  // the System; a process ends here. If it returns, the stop waits on.
  std::function<void()> on_stuck = {};
  // How long a handler may take, unless its actor's options say otherwise. Zero: nobody looks.
  Duration hang_after = Duration::zero();
  // Called once for each such handler, on a thread of its own, up to a quarter later.
  std::function<void(const HangEvent&)> on_hang = {};
};

// The time of this machine, since its start.
[[nodiscard]] const Clock& machine_clock() noexcept;

class ThreadSystem final : public System {
 public:
  // Runs at once, with a worker for each processor. What fails, throws or is given up is told on
  // stderr.
  ThreadSystem();
  // The clock outlives the System. Needs start().
  explicit ThreadSystem(ThreadOptions options, const Clock& clock = machine_clock());
  // Stops if that was not done, without waiting for actors longer than a second.
  ~ThreadSystem() override;

  // Starts the threads. Once.
  void start();
  // Stops the tree in order, then the threads. Possible errors: unsupported (called in a handler),
  // timed_out (something did not end in time; the threads are joined nevertheless, which waits for
  // handlers that do not return: see ThreadOptions::on_stuck).
  Result<void> stop(SaturatedDuration deadline);

  [[nodiscard]] Instant now() const noexcept override { return clock_.now(); }
  // Short periods begin together, up to one of them later: a thread that is woken for one timer
  // serves all, and waking it is most of what an idle program does.
  [[nodiscard]] Instant first_firing(Instant at, Duration period) const noexcept override;

 private:
  struct Signals;  // between the stopper and the workers
  struct Lane {    // a worker and what its thread needs
    Worker& worker;
    Poller& poller;
    std::string name;
    std::uint64_t seen_turn = 0;  // by the thread that looks
    Instant seen_at = {};
    std::int64_t looks = 0;  // at that turn
    bool told = false;
  };
  void add_lane(Worker& worker, Poller* poller, std::string name);
  void run(const Lane& lane);
  void work(Worker& worker, Poller& poller) noexcept;
  void sleep(Worker& worker, Poller& poller) noexcept;
  void join() noexcept;
  // What a thread of its own does: it looks at the turns of all workers.
  void watch_turns();
  void look_at_turn(Lane& lane, Instant at);
  [[nodiscard]] Duration pause_between_looks() const noexcept;
  void on_root_ended() noexcept override;
  void on_worker_made(Worker& made) override;
  [[nodiscard]] bool wait(ThreadGate& gate, Duration timeout) override;

  const Clock& clock_;
  Duration spin_;
  std::function<void()> on_stuck_;
  const Duration hang_after_;
  std::function<void(const HangEvent&)> on_hang_;
  std::unique_ptr<Signals> signals_;
  // Under the lock of the signals.
  std::vector<std::unique_ptr<Poller>> own_pollers_;
  std::vector<Lane> lanes_;
  std::vector<std::thread> threads_;
  std::thread watcher_;
};

}  // namespace aspen::actor
