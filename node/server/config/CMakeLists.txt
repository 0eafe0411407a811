aspen_module(config DEPS aspen_base aspen_port aspen_version SYSTEM_DEPS CLI11::CLI11)
target_link_libraries(aspen_config PRIVATE aspen_posix)
