aspen_test(auth_test COMPUTES LABEL unit DEPS aspen_auth)
