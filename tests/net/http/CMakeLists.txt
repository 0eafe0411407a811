aspen_test(http_test LABEL unit DEPS aspen_http)
