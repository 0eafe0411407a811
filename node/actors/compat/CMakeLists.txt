aspen_module(compat DEPS aspen_tcp)
