aspen_module(rocksdb DEPS aspen_base aspen_port SYSTEM_DEPS RocksDB::rocksdb Boost::headers)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # See crc32c.h. The symbol is rocksdb::crc32c::Extend().
  set(extend _ZN7rocksdb6crc32c6ExtendEjPKcm)
  target_link_options(aspen_rocksdb INTERFACE LINKER:--wrap=${extend},-u,__wrap_${extend})
endif()
