aspen_test(operator_api_test LABEL unit DEPS aspen_operator_api)
