// Waits that have lasted too long. Most rules wait for something that they expect within seconds.
// If no rule reports a fault, a wait that exceeds its timeout is reported as a stall.
#pragma once

#include <string>

#include "operator/plan/rules.h"
#include "operator/plan/view.h"

namespace aspen::plan {

// What has made no progress for ten minutes, and what it waits for; empty: nothing.
[[nodiscard]] std::string stall_message(const View& view, const Decision& decision);

}  // namespace aspen::plan
