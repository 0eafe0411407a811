aspen_module(json DEPS aspen_base aspen_json_text SYSTEM_DEPS protobuf::libprotobuf)
