// The port time_zones.h over the machine's tzdata.
#pragma once

#include "operator/port/time_zones.h"

namespace aspen::adapter::zoneinfo {

[[nodiscard]] TimeZones system_time_zones();

}  // namespace aspen::adapter::zoneinfo
