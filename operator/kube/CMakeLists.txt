aspen_module(kube_client COMPACT DEPS aspen_base aspen_port aspen_operator_api aspen_operator_port
             SYSTEM_DEPS nlohmann_json::nlohmann_json Threads::Threads ZLIB::ZLIB)
