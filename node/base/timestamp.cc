#include "node/base/timestamp.h"

#include <absl/time/time.h>

namespace aspen {

std::optional<UnixSeconds> parse_time(std::string_view text) {
  constexpr UnixSeconds first = -62'167'219'200;  // 0000-01-01T00:00:00Z
  constexpr UnixSeconds last = 253'402'300'799;   // 9999-12-31T23:59:59Z
  for (const char* format :
       {"%E4Y-%m-%d%ET%H:%M:%E*S%Ez", "%E4Y-%m-%d%ET%H:%M%Ez", "%E4Y-%m-%d %H:%M:%E*S %Ez",
        "%E4Y-%m-%d %H:%M %Ez", "%E4Y%m%d%ET%H%M%E*S%Ez", "%E4Y%m%d%ET%H%M%Ez"}) {
    absl::Time time;
    if (!absl::ParseTime(format, {text.data(), text.size()}, &time, nullptr)) continue;
    const UnixSeconds seconds = absl::ToUnixSeconds(time);
    if (seconds >= first && seconds <= last) return seconds;
  }
  return std::nullopt;
}

std::string time_text(UnixSeconds time) {
  return absl::FormatTime("%E4Y-%m-%dT%H:%M:%SZ", absl::FromUnixSeconds(time), absl::UTCTimeZone());
}

}  // namespace aspen
