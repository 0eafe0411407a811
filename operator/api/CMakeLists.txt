aspen_module(operator_api WAITS DEPS aspen_base SYSTEM_DEPS nlohmann_json::nlohmann_json)
