// JSON that others wrote, from its text. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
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

// A member of nested objects, by the names that lead to it.
using Path = std::initializer_list<std::string_view>;
// Null if there is no such field.
[[nodiscard]] const Json* field(const Json& object, Path path);
// Empty if the field is absent or of another type.
[[nodiscard]] std::string text_field(const Json& object, Path path);
[[nodiscard]] const Json& list_field(const Json& object, Path path);

}  // namespace aspen::api
