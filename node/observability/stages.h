// The stages of a request, by name and in messages. Pure.
#pragma once

#include <array>

#include "aspen/v1/diagnostics.pb.h"
#include "node/port/stage_timer.h"

namespace aspen::observability {

inline constexpr std::array<const char*, request_stages> stage_names{"queue", "disk", "consensus",
                                                                     "apply", "read", "send"};

[[nodiscard]] StageTimes times_of(const v1::StageNanos& stages);
void add_times(const StageTimes& times, v1::StageNanos& sum);

}  // namespace aspen::observability
