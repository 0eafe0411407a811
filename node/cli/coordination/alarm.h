// The verbs of aspenctl for alarms, which members raise when they cannot accept writes.
//
// Thread: one; calls block.
#pragma once

#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

[[nodiscard]] client::Outcome<Report> alarm_list(client::Client& client);
// All that are raised; lists those that were.
[[nodiscard]] client::Outcome<Report> alarm_disarm(client::Client& client);

}  // namespace aspen::cli
