// The time zone database. Thread: any; a lookup may read a file.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace aspen {

// Gives the zone of an IANA name such as Europe/Berlin: a function from Unix seconds to the seconds
// by which local time is ahead of UTC then. The function is empty if there is no such zone.
using TimeZones = std::function<std::function<std::int64_t(std::int64_t)>(const std::string& name)>;

}  // namespace aspen
