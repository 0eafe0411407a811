// Shares a busy member between its principals, or between its connections while auth is disabled.
//
// Each of them is a flow. While several are active, each may have a backlog of two requests, or of
// backlog_cost_max, in the member's own queues; its other requests wait here. A request costs its
// bytes, the bytes that its flow's responses usually have, and a constant. By Little's law, the
// backlog is what runs, times the share of their time that the flow's requests spend in those
// queues. Time spent on a sync, a quorum or execution is no backlog.
//
// A backlog of bytes before the disks does look like a slow sync. So a flow's writes in flight are
// also limited to what a fast disk writes during the unloaded member's fastest commit.
//
// Invariant: a request waits here only while others of its flow wait for a resource of the member.
// So that resource stays busy, and a quiet flow waits for one backlog of each busy one.
//
// Only key-value requests pass here. Lease renewals, health checks and membership changes do not,
// and so overtake whatever waits. Reads and writes have separate backlogs: a list delays no write.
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
    std::size_t write_bytes = 0;
    std::function<bool()> start;
  };
  struct Requests {
    std::size_t running = 0;
    std::size_t running_cost = 0;
    std::size_t running_bytes = 0;  // of writes
    std::size_t waiting_cost = 0;
    // Moving averages.
    std::size_t response_bytes = 0;
    Duration took{};
    Duration queued{};
    std::deque<Waiter> waiting;
  };

  std::array<std::atomic<std::uint64_t>, 4> totals_{};
  std::array<Counter*, 4> counters_{};  // null for a connection
  // Under the queue's lock.
  std::array<Requests, 2> lanes_;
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
    Instant arrived;
    // Set by enter().
    std::size_t cost = 0;
    bool unloaded = false;  // few bytes of writes were in flight

    [[nodiscard]] std::size_t write_bytes() const noexcept {
      return lane == Lane::write ? request_bytes : 0;
    }
  };
  // False: the request must wait().
  [[nodiscard]] bool enter(Ticket& ticket);
  // `start` runs under the lock and must not block. It returns false if the caller has left;
  // otherwise leave() must follow. False: too many requests wait.
  [[nodiscard]] bool wait(const Ticket& ticket, std::function<bool()> start);
  struct Outcome {
    Instant now;
    // Since it got its turn, and the part of that in the member's own queues.
    Duration took{};
    Duration queued{};
    std::size_t response_bytes = 0;
    Duration commit{};  // the sync and the quorum; zero if it wrote nothing to the log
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
  [[nodiscard]] bool fits(const Flow::Requests& lane, std::size_t cost, Instant now) const noexcept;
  void count_running(Flow::Requests& lane, std::size_t cost, std::size_t write_bytes) noexcept;
  void start_waiting(Flow::Requests& lane, Instant now);
  void note_commit(Duration took, Instant now) noexcept;
  void sweep(Instant now);

  Telemetry& telemetry_;
  Counter& delayed_;

  mutable std::mutex mutex_;  // of what follows
  std::map<std::pair<Of, std::string>, std::shared_ptr<Flow>> flows_;
  std::map<std::string, std::array<Counter*, 4>> counters_;  // by label
  std::size_t waiting_bytes_ = 0;
  std::size_t writing_bytes_ = 0;  // of all flows
  // The fastest commit of the unloaded member, in this period and in the last one that had any.
  std::array<Duration, 2> fastest_commits_{};
  Instant next_period_{};
  const Flow* last_flow_ = nullptr;  // of the last request; only compared
  Instant shared_until_{};
  Instant next_sweep_{};
};

}  // namespace aspen::rpc
