aspen_test(operator_x509_test LABEL unit DEPS aspen_operator_x509)
