aspen_test(s3_test LABEL unit DEPS aspen_s3)
