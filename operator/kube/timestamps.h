// Civil time as leases and events have it; the rest of the operator's times use time_text().
#pragma once

#include <string>

#include "node/base/time.h"

namespace aspen::kube {

[[nodiscard]] std::string format_micros(WallTime at);  // "2026-11-25T10:05:05.123456Z"

}  // namespace aspen::kube
