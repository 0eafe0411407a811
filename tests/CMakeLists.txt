set(folders
    support released base raft kv snapshot membership wire actor cluster remote ractor replica
    gateway services adapter/posix adapter/segment_log adapter/rocksdb adapter/tcp adapter/tls
    adapter/quic adapter/http adapter/prometheus adapter/log adapter/json adapter/s3 adapter/age
    adapter/http2 adapter/grpc adapter/interop config data_directory client cli node
    operator contract sim fuzz bench interop e2e tidy docker charts)
# The program of the fuzz targets holds decoders of both.
if(NOT ASPEN_QUIC)
  list(REMOVE_ITEM folders adapter/quic fuzz)
endif()
if(NOT ASPEN_OPERATOR)
  list(REMOVE_ITEM folders operator fuzz)
endif()
foreach(folder IN LISTS folders)
  add_subdirectory(${folder})
endforeach()
