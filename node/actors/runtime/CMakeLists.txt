aspen_module(runtime ROOMS detail DEPS aspen_base aspen_port SYSTEM_DEPS Threads::Threads)
