// Shares a busy member between its principals, or between its connections while auth is disabled.
//
// Each of them is a flow. A request costs its bytes, the bytes that its flow's responses usually
// have, and a constant. A flow's requests wait while their cost in flight exceeds a window that is
// equal for all flows. The window has no bound until a flow that asks for much less than the
// largest gets slow answers; then it shrinks until that flow is served well. So a single client,
// or clients of equal weight, are never held back.
//
// Only key-value requests pass here. Lease renewals, health checks and membership changes do not,
// and so overtake whatever waits. Reads and writes have separate windows: a list delays no write.
//
// Owner: the Router. Thread: any. Bound: limits::fair_queue_bytes_max of waiting requests.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "node/base/time.h"
#include "node/port/telemetry.h"

namespace aspen::rpc {

enum class Lane : std::uint8_t { read, write };

class Flow {
 public:
  enum class Total : std::uint8_t { requests, refused, received_bytes, sent_bytes };
  void add(Total total, std::size_t amount) noexcept;

 private:
  friend class FairQueue;
  struct Waiter {
    std::size_t cost = 0;
    std::size_t bytes = 0;
    std::function<bool()> start;
  };
  struct Requests {
    std::size_t running = 0;
    std::size_t running_cost = 0;
    std::size_t waiting_cost = 0;
    std::size_t response_bytes = 0;  // a moving average
    std::deque<Waiter> waiting;
  };
  // The most cost that was running or waiting in an interval, and in the one before.
  struct Peak {
    std::uint64_t interval = 0;
    std::size_t now = 0;
    std::size_t before = 0;

    void note(std::uint64_t in, std::size_t cost) noexcept;
    [[nodiscard]] std::size_t recent(std::uint64_t in) const noexcept;
  };

  std::array<std::atomic<std::uint64_t>, 4> totals_{};
  std::array<Counter*, 4> counters_{};  // null for a connection
  // Under the queue's lock.
  std::array<Requests, 2> lanes_;
  Peak peak_;
  Instant used_{};
};

class FairQueue {
 public:
  explicit FairQueue(Telemetry& telemetry);

  enum class Of : std::uint8_t { principal, connection };
  [[nodiscard]] std::shared_ptr<Flow> flow(Of kind, const std::string& name, Instant now);

  struct Ticket {
    Flow* flow = nullptr;  // its caller keeps it alive
    Lane lane = Lane::read;
    std::size_t request_bytes = 0;
    std::size_t cost = 0;  // set by enter()
  };
  // False: the request must wait().
  [[nodiscard]] bool enter(Ticket& ticket);
  // `start` runs under the lock and must not block. It returns false if the caller has left;
  // otherwise leave() must follow. False: too many requests wait.
  [[nodiscard]] bool wait(const Ticket& ticket, std::function<bool()> start);
  struct Outcome {
    Instant now;
    Duration took{};  // zero if the request failed
    std::size_t response_bytes = 0;
  };
  void leave(const Ticket& ticket, const Outcome& outcome);

  struct Use {
    Of kind = Of::principal;
    std::string name;
    std::array<std::uint64_t, 4> totals{};  // by Flow::Total
    std::size_t running = 0;
    std::size_t waiting = 0;
  };
  [[nodiscard]] std::vector<Use> uses() const;

 private:
  // The fastest answer of the last one to two periods.
  struct Baseline {
    Duration now = Duration::max();
    Duration before = Duration::max();
  };
  [[nodiscard]] bool fits(const Flow::Requests& lane, std::size_t cost) const noexcept;
  void start_waiting(Flow::Requests& lane);
  void sample(const Ticket& ticket, const Outcome& outcome);
  void end_interval(Instant now);
  void sweep(Instant now);

  Telemetry& telemetry_;
  Counter& delayed_;

  mutable std::mutex mutex_;  // of what follows
  std::map<std::pair<Of, std::string>, std::shared_ptr<Flow>> flows_;
  std::map<std::string, std::array<Counter*, 4>> counters_;  // by label
  std::size_t window_ = SIZE_MAX;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t interval_ = 1;
  Instant interval_ends_{};
  Instant next_sweep_{};
  Instant next_period_{};
  Flow::Peak largest_;
  std::array<Baseline, 2> baselines_;
  // Answers to small flows in this interval.
  std::size_t samples_ = 0;
  std::size_t slow_samples_ = 0;
  Instant last_sample_{};
};

}  // namespace aspen::rpc
