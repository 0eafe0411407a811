aspen_module(log DEPS aspen_base aspen_port SYSTEM_DEPS spdlog::spdlog)
