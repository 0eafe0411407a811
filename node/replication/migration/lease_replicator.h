// Copies leases under their own ids, so that their holders can go on renewing them after cutover.
// Until then it renews each in the destination ("here") while it lives in the source ("there").
//
// Owner: the caller; both clients outlive it. Thread: one. It renews and looks for expired leases
// on separate threads, so that an unreachable source cannot delay renewals.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "node/replication/outcome.h"

namespace aspen::replication {

// Afterwards the cluster has a lease with this id, with its whole time to live. Refuses a lease
// that is evidently another one: it has another time to live, and keys outside `prefix`.
[[nodiscard]] Outcome<void> renew_or_grant(client::Client& to, std::int64_t id, std::int64_t ttl_s,
                                           const std::string& prefix);

class LeaseReplicator {
 public:
  LeaseReplicator(client::Client& from, client::Client& to, std::string prefix = {});

  // Makes sure that the lease is here. False: it has ended there, and so have its keys.
  [[nodiscard]] Outcome<bool> copy(std::int64_t id);
  [[nodiscard]] std::size_t count() const;

  // Requested when a lease has ended here although it was not to, as when this machine has slept:
  // its keys are gone here, and to be copied again.
  [[nodiscard]] std::stop_token next_lapse();
  // Now. What has ended here is forgotten: copy() makes it anew.
  void renew_all(const std::stop_token& stop);

 private:
  using Step = void (LeaseReplicator::*)(const std::stop_token&);

  // Takes the step several times within the shortest time to live.
  void repeat(Step step, const std::stop_token& stop);
  void renew(std::int64_t id);
  void forget_ended(const std::stop_token& stop);
  [[nodiscard]] std::vector<std::int64_t> copied() const;

  client::Client& from_;
  client::Client& to_;
  const std::string prefix_;  // of the keys that are copied
  mutable std::mutex mutex_;
  std::set<std::int64_t> copied_;  // under the mutex, as the next two
  std::int64_t shortest_ttl_s_;
  std::stop_source lapse_;
  std::jthread renewer_;  // last, as the next: they end first
  std::jthread watcher_;
};

}  // namespace aspen::replication
