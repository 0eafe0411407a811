file(GLOB sources CONFIGURE_DEPENDS *_test.cc migration/*_test.cc standby/*_test.cc)
aspen_test(backup_test LABEL unit SOURCES ${sources} DEPS aspen_backup aspen_state_contract)
aspen_python_test(s3_store_test LABEL contract NEEDS backup_test
                  SCRIPT s3_store_test.py $<TARGET_FILE:backup_test>)
