// The charts of the report, in HTML and CSS alone. Pure.
#pragma once

#include <string>

#include "aspen/v1/diagnostics.pb.h"

namespace aspen::diagnosis {

[[nodiscard]] std::string treemap_html(const v1::KeyUsageResponse& usage);
// The operations on the busiest prefixes, interval by interval.
[[nodiscard]] std::string heat_map_html(const v1::ActivityResponse& activity);
// The mean latency of each kind of request, divided into its stages.
[[nodiscard]] std::string stages_html(const v1::ActivityResponse& activity);

}  // namespace aspen::diagnosis
