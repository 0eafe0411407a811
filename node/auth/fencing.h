// What keeps callers out whatever their rights: the cluster's role and its prefix fences, at one
// place in the log.
//
// Thread: a value, whose parts never change. Two are equal if they share them.
#pragma once

#include <memory>

#include "node/auth/fences.h"
#include "node/base/replication.h"

namespace aspen::auth {

struct Fencing {
  ClusterRole role = ClusterRole::primary;
  std::shared_ptr<const Replication> replication{};  // null: the cluster never used a standby
  FencesPtr fences{};
  friend bool operator==(const Fencing&, const Fencing&) = default;
};

}  // namespace aspen::auth
