// The parser and the serializer of nlohmann-json, compiled once. Neither throws on bad input: the
// serializer writes U+FFFD for bytes that are not UTF-8.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace aspen::platform {

// The result is_discarded() if the text is not JSON.
[[nodiscard]] nlohmann::json parse_json(std::string_view text);

enum class JsonStyle : std::uint8_t { compact, compact_ascii, indented };
[[nodiscard]] std::string dump_json(const nlohmann::ordered_json& value,
                                    JsonStyle style = JsonStyle::compact);

// The text as a JSON string, with its quotation marks.
[[nodiscard]] std::string quote_json(std::string_view text);

}  // namespace aspen::platform
