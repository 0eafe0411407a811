// The state machine of the embedded and the simulated store: keys, leases and recent changes, with
// the semantics and default limits of a cluster. The same commands always give the same state.
//
// Owner: a backend. One thread. Bound: history_bytes_max of changes are kept for watches.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/store/backend.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::store {

inline constexpr std::size_t history_bytes_max = 8 * 1024 * 1024;

class MemoryStore {
 public:
  using Items = std::map<std::string, KeyValue, std::less<>>;
  struct LeaseState {
    std::chrono::seconds ttl = {};
    Instant end = {};
    std::set<std::string> keys = {};
  };

  // Changes nothing if it fails. Precondition: the request is not a Watch.
  [[nodiscard]] Result<Response> apply(const Request& request, Instant now);
  // The caller revokes them.
  [[nodiscard]] std::vector<LeaseId> expired(Instant now) const;

  // `answer` is called once, from a later notify().
  void watch(Watch watch, Instant now, Done answer);
  void notify(Instant now);
  void drop_watches() noexcept { watchers_.clear(); }

  // ---- snapshots
  [[nodiscard]] const Items& items() const noexcept { return items_; }
  [[nodiscard]] const std::map<LeaseId, LeaseState>& leases() const noexcept { return leases_; }
  [[nodiscard]] Revision revision() const noexcept { return revision_; }
  [[nodiscard]] LeaseId last_lease() const noexcept { return last_lease_; }
  // Of all keys and values, with an allowance for each.
  [[nodiscard]] std::size_t live_bytes() const noexcept { return live_bytes_; }
  void restore(Revision revision, LeaseId last_lease, const std::vector<Lease>& leases);
  void restore(KeyValue item);

 private:
  struct Watcher {
    Watch watch;
    Instant end;
    Done answer;
  };

  [[nodiscard]] Result<Response> run(const Txn& txn);
  [[nodiscard]] Result<Response> revoke(LeaseId lease);
  [[nodiscard]] bool holds(const Compare& compare) const;
  [[nodiscard]] Range read(const Get& get) const;
  void put(const Put& put, Revision revision);
  Items::iterator erase(Items::iterator item, Revision revision);
  void remember(Event event);
  [[nodiscard]] bool try_to_answer(Watcher& watcher, Instant now);

  Items items_;
  std::map<LeaseId, LeaseState> leases_;
  Revision revision_ = 1;
  LeaseId last_lease_ = 0;
  std::size_t live_bytes_ = 0;
  std::deque<Event> history_;
  std::size_t history_bytes_ = 0;
  Revision compacted_ = 0;  // the history has all later changes
  std::list<Watcher> watchers_;
};

}  // namespace aspen::store
