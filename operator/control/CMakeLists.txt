aspen_module(operator_control COMPACT
             DEPS aspen_base aspen_port aspen_kube_client aspen_operator_port aspen_operator_plan
             SYSTEM_DEPS nlohmann_json::nlohmann_json Threads::Threads)
