set(folders
    support released base crypto raft auth history replication kv storage/snapshot membership wire
    actors/runtime actors/links actors/remote actors/ractor actors/durable
    replica platform/posix platform/prometheus platform/log platform/json
    storage/wal storage/rocksdb storage/data_directory storage/etcd_files
    net/tcp net/tls net/quic net/http
    observability diagnosis
    api/pipeline api/security api/rpc api/services api/json api/grpc api/grpc_interop
    client backup/s3 backup/age backup cli
    server/config server/etcd server failpoints robustness operator contract sim fuzz bench
    interop e2e lifecycle tidy docker charts kube)
# The program of the fuzz targets holds decoders of both.
if(NOT ASPEN_QUIC)
  list(REMOVE_ITEM folders net/quic fuzz)
endif()
if(NOT ASPEN_OPERATOR)
  list(REMOVE_ITEM folders operator fuzz)
endif()
foreach(folder IN LISTS folders)
  add_subdirectory(${folder})
endforeach()
