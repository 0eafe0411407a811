// Kubernetes' quantities, such as 10Gi, 1.5G or 2e9, in bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace aspen::api {

// Rounded down. Nothing if it is none, or not from 0 to 2^60.
// The result is multiplied by `scale`: 1000 gives millicores.
[[nodiscard]] std::optional<std::uint64_t> parse_quantity(std::string_view text, int scale = 1);

}  // namespace aspen::api
