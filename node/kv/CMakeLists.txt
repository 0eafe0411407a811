aspen_module(kv ROOMS batch DEPS aspen_base aspen_port aspen_auth aspen_history)
