# The program of the fuzz targets holds decoders of both.
set(left_out "")
if(NOT ASPEN_QUIC)
  list(APPEND left_out net/quic fuzz)
endif()
if(NOT ASPEN_OPERATOR)
  list(APPEND left_out operator fuzz)
endif()

# The unit tests of these folders share the program LAYER_tests: see aspen_test().
function(aspen_test_layer ASPEN_LAYER)
  foreach(folder IN LISTS ARGN)
    if(NOT folder IN_LIST left_out)
      add_subdirectory(${folder})
    endif()
  endforeach()
endfunction()

aspen_test_layer(base support base crypto platform/posix platform/prometheus platform/log
                 platform/json net/tcp net/tls net/quic net/http)
aspen_test_layer(actors actors/runtime actors/links actors/remote actors/ractor actors/durable)
aspen_test_layer(state auth history kv membership wire)
aspen_test_layer(replica raft replica storage/snapshot)
aspen_test_layer(storage storage/wal storage/rocksdb storage/data_directory storage/etcd_files
                 contract)
aspen_test_layer(api api/pipeline api/security api/rpc api/services api/json api/grpc
                 api/grpc_interop observability server/config server/etcd server)
aspen_test_layer(client diagnosis client backup/s3 backup/age backup replication cli)
aspen_test_layer("" released failpoints robustness operator sim fuzz bench interop e2e lifecycle
                 tidy docker charts kube)
