aspen_test(kv_test GIVES_WAY LABEL unit
           SOURCES alarm_test.cc batch_fences_test.cc clean_test.cc command_test.cc digest_test.cc
                   erasure_test.cc floor_test.cc history_test.cc key_counts_test.cc layout_test.cc
                   lease_test.cc parts_test.cc recent_keys_test.cc replication_test.cc
                   snapshot_test.cc state_copy_test.cc store_test.cc txn_test.cc
                   fence_history_test.cc journal_test.cc validate_test.cc
           DEPS aspen_kv aspen_state_contract)
aspen_test(kv_model_test LABEL unit SOURCES audit_test.cc model_test.cc model.cc
           DEPS aspen_kv aspen_state_contract aspen_rocksdb)
# It replaces operator new.
aspen_test(kv_memory_test ALONE LABEL unit SOURCES memory_test.cc
           DEPS aspen_kv aspen_state_contract)
