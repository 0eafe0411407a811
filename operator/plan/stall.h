// Waits that have lasted too long. Most rules wait for something that they expect within seconds.
// Where none of them names a fault, this is what keeps a wait from passing for progress for ever.
#pragma once

#include <string>

#include "operator/plan/rules.h"
#include "operator/plan/view.h"

namespace aspen::plan {

// What has made no progress for ten minutes, and what it waits for; empty: nothing.
[[nodiscard]] std::string stall_message(const View& view, const Decision& decision);

}  // namespace aspen::plan
