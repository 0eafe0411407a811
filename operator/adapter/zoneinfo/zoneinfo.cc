#include "operator/adapter/zoneinfo/zoneinfo.h"

#include <absl/time/time.h>

namespace aspen::adapter::zoneinfo {

TimeZones system_time_zones() {
  return [](const std::string& name) -> std::function<std::int64_t(std::int64_t)> {
    // Abseil also takes paths, and names with a prefix such as "file:".
    const bool plain = !name.empty() && name.front() >= 'A' && name.front() <= 'Z' &&
                       name.find_first_of(".:") == std::string::npos;
    absl::TimeZone zone;
    if (!plain || !absl::LoadTimeZone(name, &zone)) return {};
    return [zone](std::int64_t time) { return zone.At(absl::FromUnixSeconds(time)).offset; };
  };
}

}  // namespace aspen::adapter::zoneinfo
