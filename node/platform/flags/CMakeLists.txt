aspen_module(flags WAITS DEPS aspen_base SYSTEM_DEPS CLI11::CLI11)
