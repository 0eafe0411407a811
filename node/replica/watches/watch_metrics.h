// The metrics of watches.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct WatchMetrics {
  explicit WatchMetrics(Telemetry& given) : telemetry(given) {}

  Telemetry& telemetry;
  Gauge& streams = telemetry.gauge({"aspen_watch_streams", "Open client watch streams."});
  Gauge& watches = telemetry.gauge({"aspen_watches", "Active client watches."});
  Gauge& lagging =
      telemetry.gauge({"aspen_watches_lagging",
                       "Watches that are behind the current revision because the client "
                       "is slow or the watch started at a past revision."});
  Gauge& lag = telemetry.gauge(
      {"aspen_watch_lag_revisions", "Number of revisions by which the slowest watch is behind."});
  Counter& events =
      telemetry.counter({"aspen_watch_events_total", "Events delivered to client watches."});
  Histogram& delay = telemetry.histogram(
      {"aspen_watch_delay_seconds",
       "Time from applying a change to delivering it to the up-to-date watches."},
      Buckets::request_seconds);
};

}  // namespace aspen::replica
