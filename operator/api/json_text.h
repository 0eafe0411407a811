// JSON that others wrote, from its text. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>

namespace aspen::api {

// Nothing if it is no JSON, or nested too deep to be ours: to copy or write a value takes stack for
// each of its levels.
[[nodiscard]] std::optional<nlohmann::json> parse_json(std::string_view text);

}  // namespace aspen::api
