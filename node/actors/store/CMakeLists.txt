aspen_module(store DEPS aspen_base aspen_port aspen_runtime)
