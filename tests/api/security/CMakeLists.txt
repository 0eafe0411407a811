aspen_test(security_test LABEL unit DEPS aspen_security aspen_posix)
