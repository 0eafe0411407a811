aspen_module(data_directory DEPS aspen_base aspen_port aspen_kv aspen_snapshot aspen_wal
                                 aspen_rocksdb aspen_etcd_files aspen_history)
set_source_files_properties(open_state.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
