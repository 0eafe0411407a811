aspen_module(operator_nodes WAITS
  DEPS aspen_base aspen_auth aspen_port aspen_operator_api aspen_operator_port aspen_client
       aspen_proto
  SYSTEM_DEPS Threads::Threads)
