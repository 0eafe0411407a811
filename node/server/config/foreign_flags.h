// Translates etcd's flags and ETCD_* variables into hints. A hint keeps the meaning of the value.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/platform/flags/settings.h"

namespace aspen::config {

using platform::GivenValues;

// Words to go behind "unknown key 'KEY': "; empty if it is none of etcd's.
[[nodiscard]] std::string about_foreign_flag(std::string_view key, const GivenValues& given);

// Returns a warning for each ETCD_* variable. `environment` holds NAME=value, as environ does.
[[nodiscard]] std::vector<std::string> etcd_variable_warnings(
    const std::vector<std::string>& environment);

}  // namespace aspen::config
