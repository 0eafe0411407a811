// A lease that lives as long as this object renews it, and the word that it is lost in time for
// whoever relies on it.
//
// Owner: the caller; the client outlives it. Thread: any; a thread of its own renews.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <thread>

#include "node/client/client.h"

namespace aspen::client {

class HeldLease {
 public:
  using Clock = std::chrono::steady_clock;

  // A new lease; the cluster may make `ttl` longer.
  [[nodiscard]] static Outcome<std::unique_ptr<HeldLease>> grant(Client& client,
                                                                 std::chrono::seconds ttl);
  // Of a lease whose grant was asked for at `sent`.
  HeldLease(Client& client, const etcdserverpb::LeaseGrantResponse& granted,
            Clock::time_point sent);
  // Without release() the lease ends after its TTL.
  ~HeldLease() = default;
  HeldLease(const HeldLease&) = delete;
  HeldLease& operator=(const HeldLease&) = delete;

  [[nodiscard]] std::int64_t id() const noexcept { return id_; }
  // Requested when the cluster says that the lease is gone, or when nobody could renew it for so
  // long that only grace() is left.
  [[nodiscard]] std::stop_token lost() const noexcept { return lost_.get_token(); }
  // Whether the TTL has passed since the last renewal. Unlike lost(), this does not wait for the
  // renewing thread, which may not have run yet after the process was paused.
  [[nodiscard]] bool expired() const noexcept { return Clock::now() >= renewed_.load() + ttl_; }
  // What passes at least between lost() and the end of a lease that could not be renewed.
  [[nodiscard]] Duration grace() const noexcept { return ttl_ / parts; }

  // Revokes it: its keys are gone when this succeeds. A lease that is gone already is no failure.
  [[nodiscard]] Outcome<void> release();

 private:
  // It is renewed after one part of its TTL, and lost when only one is left.
  static constexpr int parts = 5;

  void renew_until(const std::stop_token& stop);

  Client& client_;
  const std::int64_t id_;
  const Duration ttl_;
  std::atomic<Clock::time_point> renewed_;  // when the last renewal that succeeded was sent
  std::stop_source lost_;
  std::jthread thread_;  // last: it ends first
};

}  // namespace aspen::client
