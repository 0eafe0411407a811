aspen_test(compat_test LABEL unit DEPS aspen_compat)
