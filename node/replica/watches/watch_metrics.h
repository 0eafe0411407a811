// The metrics of watches.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct WatchMetrics {
  explicit WatchMetrics(Telemetry& telemetry)
      : streams(telemetry.gauge({"aspen_watch_streams", "Open client watch streams.", {}})),
        watches(telemetry.gauge({"aspen_watches", "Active client watches.", {}})),
        lagging(telemetry.gauge({"aspen_watches_lagging",
                                 "Watches that are behind the current revision because the client "
                                 "is slow or the watch started at a past revision.",
                                 {}})),
        lag(telemetry.gauge({"aspen_watch_lag_revisions",
                             "Number of revisions by which the slowest watch is behind.",
                             {}})),
        events(telemetry.counter(
            {"aspen_watch_events_total", "Events delivered to client watches.", {}})),
        delay(telemetry.histogram(
            {"aspen_watch_delay_seconds",
             "Time from applying a change to delivering it to the up-to-date watches.",
             {}},
            Buckets::request_seconds)) {}

  Gauge& streams;
  Gauge& watches;
  Gauge& lagging;
  Gauge& lag;
  Counter& events;
  Histogram& delay;
};

}  // namespace aspen::replica
