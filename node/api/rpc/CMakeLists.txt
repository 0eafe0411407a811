aspen_module(rpc DEPS aspen_base aspen_port aspen_pipeline aspen_http aspen_json
                 aspen_observability
             SYSTEM_DEPS protobuf::libprotobuf nlohmann_json::nlohmann_json ZLIB::ZLIB)
