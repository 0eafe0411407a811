aspen_test(segment_log_test LABEL unit
           SOURCES crash_test.cc damage_test.cc format_test.cc full_disk_test.cc log_script.cc
                   inspection_test.cc recovery_test.cc segment_log_test.cc tail_test.cc
           DEPS aspen_log_contract aspen_wal aspen_posix)
aspen_test(segment_log_contract_test LABEL contract
           SOURCES contract_test.cc ${CMAKE_SOURCE_DIR}/tests/contract/log_store_contract.cc
           DEPS aspen_log_contract aspen_wal aspen_posix)
