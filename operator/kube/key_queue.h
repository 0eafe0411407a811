// Keys that wait for their turn: each once, never two turns of one at a time. Pure: who owns it
// serialises calls and says what time it is.
//
//     add ──> queued ──try_take──> processing ──done──> (gone)
//               ^                      │ add: dirty
//               └────────done──────────┘
//     add_after: waiting, the earliest time counts ──due──> add
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "node/base/prng.h"
#include "node/base/time.h"
#include "operator/kube/names.h"
#include "operator/kube/token_bucket.h"

namespace aspen::kube {

// A higher one goes first: a reconcile that has its members' reports, and before that what a user
// has just asked for.
enum class Priority : std::uint8_t { routine, resumed, urgent };

class KeyQueue {
 public:
  explicit KeyQueue(Prng prng);

  // A key that was taken as urgent stays urgent until settle().
  void add(const NamespacedName& key, Instant now, Priority priority = Priority::routine);
  void settle(const NamespacedName& key) { urgent_.erase(key); }
  // Keeps the earliest time of a key. A time that is over is `add`.
  void add_at(const NamespacedName& key, Instant at, Instant now);
  // After its back-off: 5 ms, doubled with each call until forget(), at most 120 s, half of it
  // jitter; and not more than 10 keys a second in all, after a burst of 100; nor before `at_least`.
  // Gives the wait.
  Duration add_after_failure(const NamespacedName& key, Instant now, Duration at_least = {});
  void forget(const NamespacedName& key) { failures_.erase(key); }
  [[nodiscard]] std::size_t failures(const NamespacedName& key) const;

  struct Turn {
    NamespacedName key;
    Duration waited;  // in the queue
  };
  // The next key, which is processing from now on.
  [[nodiscard]] std::optional<Turn> try_take(Instant now);
  // Precondition: it is processing.
  void done(const NamespacedName& key, Instant now);

  [[nodiscard]] std::size_t depth() const noexcept { return queue_.size(); }
  [[nodiscard]] std::size_t processing() const noexcept { return processing_.size(); }
  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_.size(); }
  // When the next waiting key is due; never if there is none.
  [[nodiscard]] Instant next_due() const noexcept;
  void invariants() const;

 private:
  void move_due(Instant now);

  Prng prng_;
  TokenBucket retries_;
  struct Place {
    Priority priority;
    std::uint64_t arrival;
    bool operator<(const Place& other) const noexcept {
      return priority != other.priority ? priority > other.priority : arrival < other.arrival;
    }
  };
  struct Dirty {
    Place place;
    Instant since;
  };
  std::uint64_t arrivals_ = 0;
  std::map<Place, NamespacedName> queue_;
  std::map<NamespacedName, Dirty> dirty_;  // to be taken
  std::set<NamespacedName> urgent_;
  std::set<NamespacedName> processing_;
  std::map<NamespacedName, Instant> waiting_;
  std::set<std::pair<Instant, NamespacedName>> due_;
  std::map<NamespacedName, std::size_t> failures_;
};

}  // namespace aspen::kube
