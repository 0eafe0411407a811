aspen_module(json_text WAITS SYSTEM_DEPS nlohmann_json::nlohmann_json)
