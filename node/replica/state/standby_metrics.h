// The cluster's role in replication, and a standby's lag. A cluster that never used a standby has
// no such series. The lag grows by the member's clock, so it also shows a dead follower process.
//
// Owner: the Applier.
#pragma once

#include <optional>

#include "node/auth/fences.h"
#include "node/base/time.h"
#include "node/kv/snapshot.h"
#include "node/port/telemetry.h"

namespace aspen::replica {

class StandbyMetrics {
 public:
  explicit StandbyMetrics(Telemetry& telemetry) : telemetry_(telemetry) {}

  void update(const kv::State& state, WallTime now);
  void update(const auth::FencesPtr& fences);

 private:
  struct Gauges {
    Gauge& standby;
    Gauge& demoted;
    Gauge& lag_revisions;
    Gauge& lag_seconds;
    Gauge& copying;
  };

  Telemetry& telemetry_;
  std::optional<Gauges> gauges_;
  Gauge* restoring_ = nullptr;  // from the first fence on
};

}  // namespace aspen::replica
