aspen_module(prometheus DEPS aspen_base aspen_port SYSTEM_DEPS prometheus-cpp::core)
