aspen_module(client WAITS DEPS aspen_base aspen_stubs aspen_tls aspen_history)
