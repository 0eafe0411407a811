// Timestamps in file names. parse_time() reads them back. Pure.
#pragma once

#include <string>

#include "node/base/timestamp.h"

namespace aspen::cli {

[[nodiscard]] std::string time_in_name(UnixSeconds time);  // 20310401T123000Z

}  // namespace aspen::cli
