aspen_module(posix DEPS aspen_base aspen_port SYSTEM_DEPS Threads::Threads)
