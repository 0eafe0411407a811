aspen_module(auth DEPS aspen_base)
