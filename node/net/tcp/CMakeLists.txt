aspen_module(tcp DEPS aspen_base aspen_port SYSTEM_DEPS Threads::Threads)
