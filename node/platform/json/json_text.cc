#include "node/platform/json/json_text.h"

#include <nlohmann/json.hpp>

namespace aspen::platform {

nlohmann::json parse_json(std::string_view text) {
  return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
}

std::string dump_json(const nlohmann::ordered_json& value, JsonStyle style) {
  return value.dump(style == JsonStyle::indented ? 2 : -1, ' ', style == JsonStyle::compact_ascii,
                    nlohmann::ordered_json::error_handler_t::replace);
}

std::string quote_json(std::string_view text) {
  return dump_json(text);
}

}  // namespace aspen::platform
