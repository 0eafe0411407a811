// The metrics of leases.
#pragma once

#include "node/port/telemetry.h"

namespace aspen::replica {

struct LeaseMetrics {
  explicit LeaseMetrics(Telemetry& telemetry)
      : leases(telemetry.gauge({"aspen_leases", "Active leases.", {}})),
        ended(telemetry.counter({"aspen_leases_ended_total",
                                 "Lease expirations applied by this node; excludes revoked leases.",
                                 {}})) {}

  Gauge& leases;
  Counter& ended;
};

}  // namespace aspen::replica
