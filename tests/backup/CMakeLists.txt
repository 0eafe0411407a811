aspen_test(backup_test LABEL unit DEPS aspen_backup aspen_state_contract)
aspen_python_test(s3_store_test LABEL contract NEEDS backup_test
                  SCRIPT s3_store_test.py $<TARGET_FILE:backup_test>)
