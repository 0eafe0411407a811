// What a node says of itself, put together in one place: /readyz, gRPC's health service, State and
// etcd's Status, and so the operator and aspenctl, all say the same.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/base/ids.h"
#include "node/base/snapshot_progress.h"
#include "node/base/time.h"
#include "node/kv/types.h"

namespace aspen::replica {

// What every reply says of its member: etcd's ResponseHeader.
struct ReplyHeader {
  ClusterId cluster;
  NodeId member;
  kv::Revision revision = 0;  // the store's current one; 0 where etcd sends none
  Term term;
};

enum class NodePhase : std::uint8_t {
  uninitialised,
  starting,
  running,
  draining,
  stopping,
  removed,
  identity_lost,
};

struct Standing {
  NodePhase phase = NodePhase::uninitialised;
  bool ready = false;
  std::string reason;                          // why it is not ready, for people; empty if it is
  std::string warning;                         // what else they should look after; empty: nothing
  std::vector<kv::Alarm> alarms{};             // of the cluster, and of this node for want of room
  bool current = false;                        // a leader is known, and the state keeps up with it
  bool space_affects_member = false;           // see StandingFacts
  std::optional<SnapshotProgress> snapshot{};  // that this node is receiving
};

// What it follows from. Texts are for people; an empty one: there is no such thing.
struct StandingFacts {
  bool initialised = false;
  bool removed = false;
  bool draining = false;
  bool corrupt = false;         // an alarm says that its data is not what the others have
  bool replaces_state = false;  // to make space for a snapshot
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
    bool has_leader = false;
    std::string no_leader;  // why there is none, if that is known
    Index applied;
    Index committed;                // as far as this node knows
    std::optional<Duration> age{};  // of the state; absent: it has not caught up since the start
  };
  std::optional<Replica> replica{};  // absent: the log is not open
};

[[nodiscard]] Standing standing_of(const StandingFacts& facts);

// The same for etcd's Status, which has a list of errors.
[[nodiscard]] std::vector<std::string> errors_of(const Standing& standing);

}  // namespace aspen::replica
