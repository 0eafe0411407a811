// The metrics of leases.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct LeaseMetrics {
  explicit LeaseMetrics(Telemetry& given) : telemetry(given) {}

  Telemetry& telemetry;
  Gauge& leases = telemetry.gauge({"aspen_leases", "Active leases."});
  Counter& ended =
      telemetry.counter({"aspen_leases_ended_total",
                         "Lease expirations applied by this node; excludes revoked leases."});
};

}  // namespace aspen::replica
