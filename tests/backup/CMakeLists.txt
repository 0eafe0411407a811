aspen_test(backup_test LABEL unit DEPS aspen_backup aspen_state_contract)
aspen_python_test(s3_store_test LABEL contract NEEDS client_tests
                  SCRIPT s3_store_test.py $<TARGET_FILE:client_tests>)
