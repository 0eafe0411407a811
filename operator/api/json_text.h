// JSON that others wrote, from its text. Pure.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::api {

using Json = nlohmann::json;

// Nothing if it is no JSON, or nested too deep to be ours: to copy or write a value takes stack for
// each of its levels.
[[nodiscard]] std::optional<nlohmann::json> parse_json(std::string_view text);

// A member of an object. One that is absent or of another type is empty, 0 or false.
[[nodiscard]] std::string text_of(const Json& object, const char* name);
[[nodiscard]] const Json& child_of(const Json& object, const char* name);
[[nodiscard]] std::int64_t number_of(const Json& object, const char* name);
[[nodiscard]] bool flag_of(const Json& object, const char* name);
[[nodiscard]] std::vector<std::string> list_of_texts(const Json& object, const char* name);

}  // namespace aspen::api
