foreach(folder
    support released base raft kv snapshot membership wire actor cluster remote ractor replica
    gateway services adapter/posix adapter/segment_log adapter/rocksdb adapter/tcp adapter/tls
    adapter/quic adapter/http adapter/prometheus adapter/log adapter/json adapter/s3 adapter/age
    adapter/http2 adapter/grpc adapter/interop config data_directory client cli node
    operator contract sim fuzz bench interop e2e tidy docker charts)
  add_subdirectory(${folder})
endforeach()
