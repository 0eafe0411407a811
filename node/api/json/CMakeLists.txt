aspen_module(json DEPS aspen_base SYSTEM_DEPS protobuf::libprotobuf nlohmann_json::nlohmann_json)
