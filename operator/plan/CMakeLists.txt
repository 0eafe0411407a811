aspen_module(operator_plan COMPACT DEPS aspen_base aspen_auth aspen_operator_api
             SYSTEM_DEPS nlohmann_json::nlohmann_json)
