#include "node/replica/state/standby_metrics.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/kv/replication.h"

namespace aspen::replica {

void StandbyMetrics::update(const kv::State& state, WallTime now) {
  if (!state.standby) return;
  if (!gauges_) {
    gauges_.emplace(Gauges{
        telemetry_.gauge({"aspen_standby", "1 if the cluster is a standby of another one."}),
        telemetry_.gauge({"aspen_standby_demoted",
                          "1 if the cluster was demoted and has no new primary to follow yet."}),
        telemetry_.gauge({"aspen_standby_lag_revisions",
                          "Revisions that the source is known to have and the standby lacks."}),
        telemetry_.gauge({"aspen_standby_lag_seconds",
                          "Time since the standby last had all that the primary had."}),
        telemetry_.gauge(
            {"aspen_standby_copying", "1 while the standby's base copy is incomplete."})});
  }
  const kv::StandbyLag lag = kv::lag_of(*state.standby, state.revision, now);
  ASPEN_ASSERT(lag.revisions >= 0);
  ASPEN_ASSERT(lag.seconds >= 0);
  gauges_->standby.set(is_standby(state.role()) ? 1 : 0);
  gauges_->demoted.set(state.role() == ClusterRole::demoted ? 1 : 0);
  gauges_->copying.set(state.role() == ClusterRole::copying ? 1 : 0);
  gauges_->lag_revisions.set(static_cast<double>(lag.revisions));
  gauges_->lag_seconds.set(lag.seconds);
}

void StandbyMetrics::update(const auth::FencesPtr& fences) {
  if (restoring_ == nullptr && fences == nullptr) return;
  if (restoring_ == nullptr)
    restoring_ = &telemetry_.gauge(
        {"aspen_prefixes_restoring", "Key prefixes whose restore or move has not finished."});
  const auto count =
      fences == nullptr
          ? 0
          : std::ranges::count(fences->fences, auth::Fence::State::restoring, &auth::Fence::state);
  restoring_->set(static_cast<double>(count));
}

}  // namespace aspen::replica
