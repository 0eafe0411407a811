aspen_test(auth_test LABEL unit DEPS aspen_auth)
