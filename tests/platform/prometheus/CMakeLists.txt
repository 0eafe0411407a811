aspen_test(prometheus_test LABEL unit DEPS aspen_prometheus)
