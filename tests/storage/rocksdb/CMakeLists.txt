aspen_test(rocksdb_state_store_test LABEL contract
           SOURCES rocksdb_state_store_test.cc install_crash_test.cc damage_test.cc
                   portable_manifest_test.cc blob_garbage_test.cc reclaimer_test.cc crc32c_test.cc
                   quota_file_system_test.cc bulk_read_test.cc blob_cache_test.cc
                   large_values_test.cc full_disk_test.cc
                   ${CMAKE_SOURCE_DIR}/tests/contract/state_store_contract.cc
           DEPS aspen_rocksdb aspen_test_checkout)
# The longest contract test would otherwise run alone at the end.
set_tests_properties(rocksdb_state_store_test PROPERTIES COST 2)
