// One operator at a time, by a Lease. It is no fence: changes of a cluster carry their own.
//
// Times of the record are for people: a holder is judged by when the record changed last on the own
// monotonic clock. Taking over is a PUT over the version that was seen.
//
// A holder that could not renew in time (a busy machine, an API server that was away) gives up, as
// another one may begin, and seeks the lease again like everybody: if nobody took it, it goes on at
// once, with its caches.
//
// Owner: the assembly. Thread: one runs it, and the callbacks are called from it; leads() is for
// any.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "operator/kube/loop_ports.h"

namespace aspen::kube {

struct LeaseTerms {
  Duration lease = std::chrono::seconds(15);           // others wait so long
  Duration renew_deadline = std::chrono::seconds(10);  // the holder gives up after it
  Duration retry = std::chrono::seconds(2);
  // Whether lease > renew_deadline > 1.2 retry > 0.
  [[nodiscard]] bool sound() const noexcept;
};

class LeaderElector {
 public:
  using Ports = LoopPorts;
  struct Candidate {
    NamespacedName lease;
    std::string identity;  // unlike every other process's
    LeaseTerms terms;
  };
  struct Callbacks {
    std::function<void()> started;
    std::function<void()> lost;  // ends all that writes, and comes back when nothing does any more
  };
  // Precondition: candidate.terms.sound().
  LeaderElector(const Ports& ports, Candidate candidate, Callbacks callbacks);
  LeaderElector(const LeaderElector&) = delete;
  LeaderElector& operator=(const LeaderElector&) = delete;

  // Until stopped. Releases nothing: the caller does when its writers have ended.
  void run(const std::stop_token& stop);
  // One look at the lease; how long to wait before the next.
  [[nodiscard]] Duration step(const std::stop_token& stop);
  // Lets the next one start now. Precondition: run() has ended, nothing is written any more.
  void release(const std::stop_token& stop);

  // Whether the lease is held and was renewed within the renew deadline: ask before each write.
  [[nodiscard]] bool leads() const noexcept;

 private:
  Duration seek(const std::stop_token& stop);
  Duration renew(const std::stop_token& stop);
  Duration reread(const std::stop_token& stop);
  Duration lose(const char* why);
  bool create(Instant began, const std::stop_token& stop);
  bool take_over(Json lease, Instant began, const std::stop_token& stop);
  void win(Json lease, Instant began);
  void observe(const Json& lease);
  [[nodiscard]] Json record() const;
  // Of the renew deadline.
  [[nodiscard]] Duration left_at(Instant now) const noexcept;

  Ports ports_;
  Candidate candidate_;
  Callbacks callbacks_;
  Prng prng_;
  Json held_;             // the lease as it was written last
  std::string observed_;  // version of the lease of another
  Instant observed_at_{};
  Duration observed_lease_{};
  std::atomic<std::int64_t> renewed_ns_;  // before the last renewal was sent
  std::atomic<bool> leading_ = false;
  Gauge& standing_;
};

}  // namespace aspen::kube
