aspen_test(config_test LABEL unit DEPS aspen_config)
