aspen_module(rocksdb DEPS aspen_base aspen_port SYSTEM_DEPS RocksDB::rocksdb Boost::headers)
