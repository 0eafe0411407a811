aspen_test(observability_test LABEL unit DEPS aspen_observability)
