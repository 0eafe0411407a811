aspen_test(log_test LABEL unit DEPS aspen_log)
