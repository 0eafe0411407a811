// Delays the physical deletion of compacted history that a standby has yet to read from this
// member. Without it, a compaction at the newest revision would cost every standby a base copy.
// Likewise if compactions keep deleting the revision that the member comparison reads.
// It is a hint in memory: the primary's space comes first.
//
// Owner: the Applier. Bound: followers_max.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "node/base/time.h"
#include "node/kv/snapshot.h"

namespace aspen::replica {

class HistoryHold {
 public:
  static constexpr std::size_t followers_max = 64;
  static constexpr Duration silence_max = std::chrono::seconds(10);  // of a follower
  static constexpr Duration hold_max = std::chrono::minutes(10);
  static constexpr Duration awaited_hold_max = std::chrono::seconds(2);
  static constexpr Duration comparison_hold = std::chrono::seconds(10);
  // A single miss costs the comparison one retry. A second one within this time starts its hold.
  static constexpr Duration miss_interval_max = std::chrono::seconds(30);

  // A client waits for the space, or the cluster is short of it.
  enum class Space : std::uint8_t { unhurried, awaited };

  void pulled(const kv::PullRequest& request, Instant now);
  void compared(const kv::DigestRequest& request, const kv::State& state, Instant now);
  // The space left until writes are refused. The comparison may take half of it.
  void measured(std::uint64_t headroom_bytes);
  // Counts against that half at once: writes can use it up between two measurements.
  void applied(std::uint64_t bytes);
  [[nodiscard]] bool holds(const kv::State& state, Space space, Instant now);

 private:
  struct Position {
    kv::Revision after = 0;
    Instant at;
  };
  std::map<std::uint64_t, Position> followers_;
  std::optional<Instant> pending_since_;  // of the deletion
  std::optional<Instant> missed_at_;      // the comparison last asked for a deleted revision
  Instant comparison_holds_until_;
  std::uint64_t headroom_bytes_ = UINT64_MAX;
  std::uint64_t headroom_floor_bytes_ = 0;
  std::uint64_t comparison_budget_bytes_ = 0;
};

}  // namespace aspen::replica
