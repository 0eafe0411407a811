// Series of the replica's disk, known from the start of the node on; its actors count into them
// once they run.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

[[nodiscard]] inline Histogram& fsync_seconds_of(Telemetry& telemetry) {
  return telemetry.histogram({"aspen_wal_fsync_seconds", "Latency of fsync calls on the Raft log."},
                             Buckets::disk_seconds);
}
[[nodiscard]] inline Gauge& recent_fsync_seconds_of(Telemetry& telemetry) {
  return telemetry.gauge({"aspen_wal_fsync_recent_seconds",
                          "Median latency of the last nine fsync calls on the Raft log."});
}
[[nodiscard]] inline Gauge& log_bytes_of(Telemetry& telemetry) {
  return telemetry.gauge({"aspen_log_size_bytes", "Size of the Raft log on disk."});
}
[[nodiscard]] inline Histogram& apply_seconds_of(Telemetry& telemetry) {
  return telemetry.histogram({"aspen_apply_seconds", "Time to apply one batch of entries."},
                             Buckets::request_seconds);
}

}  // namespace aspen::replica
