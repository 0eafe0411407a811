aspen_module(history DEPS aspen_base)
