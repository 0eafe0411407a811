// The metrics of snapshots, sent and received.
#pragma once

#include "node/base/snapshot_progress.h"
#include "node/port/telemetry.h"

namespace aspen::replica {

struct SnapshotMetrics {
  explicit SnapshotMetrics(Telemetry& given) : telemetry(given) {}

  void show(const SnapshotProgress& progress) const {
    receive_size.set(static_cast<double>(progress.size_bytes));
    remaining_bytes.set(static_cast<double>(progress.size_bytes - progress.received_bytes));
    remaining_seconds.set(static_cast<double>(progress.seconds_left.value_or(0)));
  }

  Telemetry& telemetry;
  Histogram& save_seconds = telemetry.histogram(
      {"aspen_snapshot_save_seconds", "Time to create a snapshot of the state."},
      Buckets::disk_seconds);
  Histogram& restore_seconds = telemetry.histogram(
      {"aspen_snapshot_restore_seconds",
       "Time to receive and install a snapshot, measured from the peer's offer."},
      Buckets::disk_seconds);
  Counter& sent_bytes =
      telemetry.counter({"aspen_snapshot_sent_bytes_total", "Snapshot bytes sent to peers."});
  Counter& received_bytes = telemetry.counter(
      {"aspen_snapshot_received_bytes_total", "Snapshot bytes received from peers."});
  Counter& resumed_bytes = telemetry.counter(
      {"aspen_snapshot_resumed_bytes_total",
       "Snapshot bytes that were already present when a transfer started or resumed."});
  Counter& sent = telemetry.counter(
      {"aspen_snapshots_sent_total", "Snapshots sent to peers and installed there."});
  Counter& send_failures =
      telemetry.counter({"aspen_snapshot_send_failures_total",
                         "Snapshot transfers to peers that ended without an installation."});
  Counter& installed = telemetry.counter(
      {"aspen_snapshots_installed_total", "Snapshots from peers that this node installed."});
  Counter& receive_failures = telemetry.counter(
      {"aspen_snapshot_receive_failures_total",
       "Snapshots from peers that this node failed to install for a local reason."});
  Gauge& sending =
      telemetry.gauge({"aspen_snapshot_transfers", "Snapshot transfers to peers in progress."});
  Gauge& receive_size = telemetry.gauge(
      {"aspen_snapshot_receive_size_bytes",
       "Size of the snapshot that this node is receiving or verifying; 0 if there is none."});
  Gauge& remaining_bytes =
      telemetry.gauge({"aspen_snapshot_receive_remaining_bytes",
                       "Bytes of the incoming snapshot that have not arrived yet."});
  Gauge& remaining_seconds = telemetry.gauge(
      {"aspen_snapshot_receive_remaining_seconds",
       "Estimated time until the incoming snapshot has arrived; 0 if there is no estimate."});
};

}  // namespace aspen::replica
