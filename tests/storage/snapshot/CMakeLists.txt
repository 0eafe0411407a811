aspen_test(snapshot_test COMPUTES LABEL unit DEPS aspen_snapshot aspen_log_contract aspen_posix
           aspen_rocksdb)
