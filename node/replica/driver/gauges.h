// The replica's metrics.
#pragma once

#include <algorithm>
#include <cstdint>

#include "node/base/assert.h"
#include "node/port/telemetry.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/log/disk_metrics.h"
#include "node/replica/scrub/scrub_metrics.h"
#include "node/replica/snapshots/snapshot_metrics.h"
#include "node/replica/state/lease_metrics.h"
#include "node/replica/state/slow_reads.h"
#include "node/replica/watches/watch_metrics.h"

namespace aspen::replica {

// Series that the children fill, so that they are there before a child is.
inline void register_early(Telemetry& telemetry) {
  ASPEN_MAYBE(&fsync_seconds_of(telemetry));
  ASPEN_MAYBE(&recent_fsync_seconds_of(telemetry));
  ASPEN_MAYBE(&log_bytes_of(telemetry));
  ASPEN_MAYBE(&apply_seconds_of(telemetry));
  ASPEN_MAYBE(SnapshotMetrics(telemetry));
  ASPEN_MAYBE(WatchMetrics(telemetry));
  ASPEN_MAYBE(LeaseMetrics(telemetry));
  ASPEN_MAYBE(ScrubMetrics(telemetry));
}

struct RaftActor::Gauges {
  explicit Gauges(Telemetry& given) : telemetry(given) {}

  // What a running replica says of itself to everybody.
  void show(const ReplicaView& view, NodeId own, std::uint64_t disk_headroom_bytes) const {
    const auto value = [](std::uint64_t v) { return static_cast<double>(v); };
    const raft::SoftState& soft = view.raft.soft;
    const Member* self = view.config.find(own);
    has_leader.set(soft.leader.value != 0 ? 1 : 0);
    is_leader.set(soft.role == raft::RoleState::leader ? 1 : 0);
    is_learner.set(self != nullptr && self->role == Role::learner ? 1 : 0);
    term.set(value(soft.term.value));
    commit_index.set(value(view.raft.commit.index.value));
    applied_index.set(value(view.applied.value));
    last_index.set(value(view.raft.last.index.value));
    stable_index.set(value(view.raft.stable.value));
    // The quota counts write buffers too, so the size must, or an alert would stay silent.
    const double size = value(std::max(view.sizes.on_disk_bytes, view.sizes.in_use_bytes));
    const double by_disk = size + value(disk_headroom_bytes);
    db_size.set(size);
    capacity.set(view.quota_bytes == 0 ? by_disk : std::min(value(view.quota_bytes), by_disk));
    db_in_use.set(value(view.sizes.live_bytes()));
    quota.set(value(view.quota_bytes));
  }

  Telemetry& telemetry;
  Gauge& has_leader = telemetry.gauge({"aspen_raft_has_leader", "1 if a leader is known."});
  Gauge& is_leader = telemetry.gauge({"aspen_raft_is_leader", "1 if this node is the leader."});
  Gauge& is_learner = telemetry.gauge({"aspen_raft_is_learner", "1 if this node is a learner."});
  Gauge& term = telemetry.gauge({"aspen_raft_term", "The current term."});
  Gauge& commit_index = telemetry.gauge({"aspen_commit_index", "The commit index."});
  Gauge& applied_index = telemetry.gauge({"aspen_applied_index", "The applied index."});
  Gauge& last_index = telemetry.gauge({"aspen_last_index", "Last log index, durable or not."});
  Gauge& stable_index = telemetry.gauge(
      {"aspen_stable_index", "Last log index that is durable on this node's disk."});
  Gauge& proposals_pending =
      telemetry.gauge({"aspen_proposals_pending", "Pending proposals from this node's clients."});
  Gauge& db_size =
      telemetry.gauge({"aspen_db_size_bytes",
                       "Size of the state store's files; never less than the bytes in use."});
  Gauge& db_in_use = telemetry.gauge(
      {"aspen_db_in_use_bytes", "Estimated size of the live data in the state store."});
  Counter& slow_reads = slow_reads_of(telemetry);
  Gauge& quota = telemetry.gauge(
      {"aspen_quota_bytes", "Storage quota of the state store; 0 if there is no quota."});
  Gauge& capacity = telemetry.gauge(
      {"aspen_db_capacity_bytes",
       "State store size at which writes are refused, set by the quota or by disk space."});
  Gauge& quota_exceeded = telemetry.gauge(
      {"aspen_quota_exceeded", "1 while proposals are refused because of the quota."});
  Gauge& nospace_alarm = telemetry.gauge(
      {"aspen_nospace_alarm", "1 while a NOSPACE alarm that a client raised is active."});
  Gauge& disk_full = telemetry.gauge({"aspen_disk_full", "1 while this member's disk is full."});
  Gauge& corrupt =
      telemetry.gauge({"aspen_corrupt",
                       "1 while this member has a CORRUPT alarm: its data is damaged or "
                       "differs from the other members' data."});
  Counter& repairs = telemetry.counter(
      {"aspen_state_repairs_total",
       "Repairs that replaced this member's damaged state with another member's snapshot."});
  Gauge& disk_lag = telemetry.gauge({"aspen_leader_disk_lag_seconds",
                                     "Time by which the leader's latest slow log write lagged a "
                                     "quorum of followers; 0 if its disk is not slow."});
  Counter& slow_disk_transfers =
      telemetry.counter({"aspen_slow_disk_transfers_total",
                         "Leadership transfers that this node started because its disk was slow."});
  Counter& leader_changes =
      telemetry.counter({"aspen_leader_changes_seen_total", "Leader changes seen by this node."});
  Counter& proposals_committed = telemetry.counter(
      {"aspen_proposals_committed_total", "Committed entries known to this node."});
  Counter& proposals_applied =
      telemetry.counter({"aspen_proposals_applied_total", "Entries applied by this node."});
  Counter& stale_completions = telemetry.counter(
      {"aspen_stale_completions_total",
       "Log and state completions dropped because they arrived after a replica restart."});
  Counter& proposals_failed =
      telemetry.counter({"aspen_proposals_failed_total",
                         "Proposals from this node's clients that were refused or timed out."});
};

}  // namespace aspen::replica
