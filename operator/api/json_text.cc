#include "operator/api/json_text.h"

namespace aspen::api {

std::optional<nlohmann::json> parse_json(std::string_view text) {
  using nlohmann::json;
  constexpr int depth_max = 100;
  bool deep = false;
  const json::parser_callback_t check = [&deep](int depth, json::parse_event_t, json&) {
    deep = deep || depth > depth_max;
    return !deep;
  };
  json value = json::parse(text, check, /*allow_exceptions=*/false);
  if (deep || value.is_discarded()) return std::nullopt;
  return value;
}

}  // namespace aspen::api
