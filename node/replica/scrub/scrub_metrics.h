// What the comparison of the members' data is measured by.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct ScrubMetrics {
  explicit ScrubMetrics(Telemetry& telemetry)
      : compared(telemetry.counter({"aspen_scrub_parts_total",
                                    "Key ranges that this leader has compared across the members.",
                                    {}})),
        differences(
            telemetry.counter({"aspen_scrub_differences_total",
                               "Key ranges in which a member's data differed twice in a row.",
                               {}})),
        pass_seconds(telemetry.gauge(
            {"aspen_scrub_pass_seconds",
             "Duration of this leader's last comparison of all keys; 0 until one completes.",
             {}})),
        audit_seconds(telemetry.gauge({"aspen_scrub_audit_seconds",
                                       "Duration of this member's last self-check of its files and "
                                       "rows; 0 until one completes.",
                                       {}})) {}

  Counter& compared;
  Counter& differences;
  Gauge& pass_seconds;
  Gauge& audit_seconds;
};

}  // namespace aspen::replica
