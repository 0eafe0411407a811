// What a member's Standing follows from. Only the replica sees this; the API sees the result.
#pragma once

#include <optional>
#include <string>

#include "node/base/ids.h"
#include "node/base/snapshot_progress.h"
#include "node/base/time.h"
#include "node/replica/driver/serving.h"
#include "node/replica/driver/standing.h"

namespace aspen::replica {

// Texts are for people; an empty one: there is no such thing.
struct StandingFacts {
  Serving serving;  // a member is ready only while it serves reads
  bool initialised = false;
  bool removed = false;
  bool draining = false;
  bool waits_for_room = false;  // to open the log
  std::string doubt;            // why the other members refuse this node's identity
  std::string waiting;          // see ReplicaPorts::waiting_reason
  std::string damage;           // of the state, which is being repaired
  std::string full_disk;
  std::string space_warning;          // who lacks space, and what follows for writes
  bool space_affects_member = false;  // it is full itself, or its clients' puts are refused
  std::string no_room_for_snapshot;
  std::optional<SnapshotProgress> snapshot{};

  struct Replica {
    std::string no_leader;  // why there is none, if that is known
    Index applied;
    Index committed;                // as far as this node knows
    std::optional<Duration> age{};  // of the state; absent: it has not caught up since the start
  };
  std::optional<Replica> replica{};  // absent: the log is not open
};

[[nodiscard]] Standing standing_of(const StandingFacts& facts);

}  // namespace aspen::replica
