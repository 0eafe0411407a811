aspen_module(wal DEPS aspen_base aspen_port)
