// Decides from the timelines of a standby and its source what the follower may do. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "node/base/replication.h"
#include "node/kv/replication_batch.h"

namespace aspen::replication {

struct StandbyFacts {
  ClusterId cluster;
  ClusterRole role = ClusterRole::primary;
  kv::Revision revision = 0;
  Timelines timelines{};
  bool empty = false;     // it has no keys and no leases
  bool replaces = false;  // its owner has given up its data
};

struct Course {
  enum class Kind : std::uint8_t { replay, wait, copy, refuse };
  Kind kind = Kind::replay;
  std::string why{};  // of wait and refuse
};

// Precondition: both have timelines.
[[nodiscard]] Course course_of(const StandbyFacts& own, const kv::SourceState& source);

}  // namespace aspen::replication
