// What the comparison of the members' data is measured by.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct ScrubMetrics {
  explicit ScrubMetrics(Telemetry& telemetry)
      : compared(telemetry.counter(
            {"aspen_scrub_parts_total",
             "Parts of the keys that this leader has compared between the members.",
             {}})),
        differences(telemetry.counter(
            {"aspen_scrub_differences_total",
             "Times that a member's data was found to differ in a part, twice in a row.",
             {}})),
        pass_seconds(telemetry.gauge(
            {"aspen_scrub_pass_seconds",
             "How long this leader's last comparison of all keys took; 0: none has ended.",
             {}})),
        audit_seconds(telemetry.gauge(
            {"aspen_scrub_audit_seconds",
             "How long this member's last check of its own files and rows took; 0: none has ended.",
             {}})) {}

  Counter& compared;
  Counter& differences;
  Gauge& pass_seconds;
  Gauge& audit_seconds;
};

}  // namespace aspen::replica
