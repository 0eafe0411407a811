aspen_module(kv DEPS aspen_base aspen_port aspen_auth)
