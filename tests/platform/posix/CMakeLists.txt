aspen_test(posix_test LABEL unit DEPS aspen_posix)
