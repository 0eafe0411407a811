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

// For etcd's Status, which has a list of errors.
[[nodiscard]] std::vector<std::string> errors_of(const Standing& standing);

}  // namespace aspen::replica
