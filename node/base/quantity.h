// Durations and sizes as people write them. Taken is what can mean one thing only; the rest is
// refused with words that go behind the value: "'64MB': MB may mean ...". Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen {

// 500ms, 1s, 1.5s, 2m, 1h30m, 7d; also "1 sec", 10min, 24hours, .5s and 1e3ms. Case does not
// matter: 5M is five minutes. Refuses a number without a unit. Possible errors: invalid_argument.
[[nodiscard]] Result<Duration> parse_duration(std::string_view text);

// Like parse_duration, for options that also accept a bare number. That number counts `unit`.
[[nodiscard]] Result<Duration> parse_duration_or_number(std::string_view text, Duration unit);

// 65536, 2e9, 64KiB, 64MiB, 2GiB; K, M, G, Ki, Mi, Gi and lower case mean the same. KB, MB and GB
// are refused: to some they are powers of 1000. Possible errors: invalid_argument.
[[nodiscard]] Result<std::uint64_t> parse_size(std::string_view text);

}  // namespace aspen
