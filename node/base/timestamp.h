// The timestamp parser and formatter of all programs. The resolution is one second. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace aspen {

// Seconds since the Unix epoch.
using UnixSeconds = std::int64_t;

// Accepts every form of RFC 3339: T, t or a space between date and time, a fraction of any length,
// and Z, z or an offset. Also accepts ISO 8601's basic format (20310401T123000Z), offsets such as
// +02 and +0200, and a time without seconds. A leap second counts as the next one.
// Drops the fraction. Returns nothing for a time without a zone, for a date that does not exist,
// and outside the years 0000 to 9999 in UTC.
[[nodiscard]] std::optional<UnixSeconds> parse_time(std::string_view text);

// RFC 3339 in UTC: 2031-04-01T12:30:00Z.
[[nodiscard]] std::string time_text(UnixSeconds time);

}  // namespace aspen
