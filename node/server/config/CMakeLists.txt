aspen_module(config WAITS DEPS aspen_base aspen_port aspen_version aspen_flags)
target_link_libraries(aspen_config PRIVATE aspen_posix)
