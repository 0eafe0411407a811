// The default callbacks of every kind of System, so that no failure is silent.
#pragma once

#include <functional>
#include <string>

#include "node/actors/runtime/system.h"

namespace aspen::actor {

// Fills in on_exception, on_failure and on_give_up where they are empty. Without `log`, the lines
// go to standard error.
[[nodiscard]] SystemOptions with_failure_log(SystemOptions options,
                                             std::function<void(const std::string&)> log = {});

}  // namespace aspen::actor
