aspen_test(tcp_test LABEL unit DEPS aspen_tcp)
