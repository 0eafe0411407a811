aspen_test(data_directory_test LABEL unit
           DEPS aspen_data_directory aspen_posix aspen_log_contract)
