// What the comparison of the members' data is measured by.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct ScrubMetrics {
  explicit ScrubMetrics(Telemetry& given) : telemetry(given) {}

  Telemetry& telemetry;
  Counter& compared = telemetry.counter(
      {"aspen_scrub_parts_total", "Key ranges that this leader has compared across the members."});
  Counter& differences =
      telemetry.counter({"aspen_scrub_differences_total",
                         "Key ranges in which a member's data differed twice in a row."});
  Gauge& pass_seconds =
      telemetry.gauge({"aspen_scrub_pass_seconds",
                       "Duration of the last comparison of all keys; 0 until one completes."});
  Gauge& audit_seconds =
      telemetry.gauge({"aspen_scrub_audit_seconds",
                       "Duration of this member's last self-check of its files and "
                       "rows; 0 until one completes."});
  Gauge& pass_age = telemetry.gauge(
      {"aspen_scrub_pass_age_seconds",
       "Time since a comparison of all keys last completed; 0 in a cluster of one."});
  Gauge& audit_age =
      telemetry.gauge({"aspen_scrub_audit_age_seconds",
                       "Time since this member last completed a self-check, or since it started."});
  Gauge& unverified = telemetry.gauge(
      {"aspen_state_unverified",
       "1 if this member's state came from a snapshot and no comparison has verified it."});
  Gauge& outvoted_kept =
      telemetry.gauge({"aspen_state_outvoted_kept",
                       "1 if this member keeps a replaced state in snapshots/outvoted."});
};

}  // namespace aspen::replica
