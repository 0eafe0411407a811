aspen_module(operator_api COMPACT DEPS aspen_base SYSTEM_DEPS nlohmann_json::nlohmann_json)
