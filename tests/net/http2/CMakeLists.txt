aspen_test(http2_test LABEL unit DEPS aspen_http2)
