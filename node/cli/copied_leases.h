// The leases of keys that are copied from one cluster to another: under the same ids, and alive
// here as long as their holders keep them alive there, so that these can go on here.
//
// Owner: the caller; both clients outlive it. Thread: one. Of its own threads one renews, and one
// looks what has ended there, which may take long when nobody answers there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <set>
#include <stop_token>
#include <thread>
#include <vector>

#include "node/client/client.h"

namespace aspen::cli {

class CopiedLeases {
 public:
  CopiedLeases(client::Client& from, client::Client& to);

  // Makes sure that the lease is here. False: it has ended there, and so have its keys.
  [[nodiscard]] client::Outcome<bool> copy(std::int64_t id);
  [[nodiscard]] std::size_t count() const;

  // Requested when a lease has ended here although it was not to, as when this machine has slept:
  // its keys are gone here, and to be copied again.
  [[nodiscard]] std::stop_token next_lapse();
  // Now. What has ended here is forgotten: copy() makes it anew.
  void renew_all(const std::stop_token& stop);

 private:
  using Step = void (CopiedLeases::*)(const std::stop_token&);

  [[nodiscard]] client::Outcome<void> grant(std::int64_t id, std::int64_t ttl_s);
  // Takes the step several times within the shortest time to live.
  void repeat(Step step, const std::stop_token& stop);
  void renew(std::int64_t id);
  void forget_ended(const std::stop_token& stop);
  [[nodiscard]] std::vector<std::int64_t> copied() const;

  client::Client& from_;
  client::Client& to_;
  mutable std::mutex mutex_;
  std::set<std::int64_t> copied_;  // under the mutex, as the next two
  std::int64_t shortest_ttl_s_;
  std::stop_source lapse_;
  std::jthread renewer_;  // last, as the next: they end first
  std::jthread watcher_;
};

}  // namespace aspen::cli
