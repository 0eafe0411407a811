aspen_module(rpc DEPS aspen_base aspen_port aspen_pipeline aspen_http aspen_json
                 aspen_observability aspen_json_text
             SYSTEM_DEPS protobuf::libprotobuf ZLIB::ZLIB)
