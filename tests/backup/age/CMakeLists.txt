aspen_test(age_test LABEL unit DEPS aspen_age aspen_log_contract)
