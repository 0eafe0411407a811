# Generated code of all schemas: the static library aspen_proto. Its headers are included as
# "etcd/rpc.pb.h" or "aspen/v1/cluster.grpc.pb.h".
set(services
    aspen/v1/access.proto
    aspen/v1/actors.proto
    aspen/v1/cluster.proto
    aspen/v1/diagnostics.proto
    aspen/v1/standby.proto
    etcd/election.proto
    etcd/lock.proto
    etcd/rpc.proto
    grpc/health/v1/health.proto)
set(messages
    etcd/auth.proto
    etcd/kv.proto
    grpc/reflection/v1/reflection.proto)
if(ASPEN_FUZZ)
  # Fuzz targets need no stubs of clients, which take their time to compile.
  list(APPEND messages ${services})
  set(services)
endif()

set(generated_dir ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated_dir})
set(generated_sources)
foreach(schema IN LISTS services messages)
  string(REGEX REPLACE "\\.proto$" "" stem ${schema})
  set(outputs ${generated_dir}/${stem}.pb.cc ${generated_dir}/${stem}.pb.h)
  set(plugin)
  if(schema IN_LIST services)
    list(APPEND outputs ${generated_dir}/${stem}.grpc.pb.cc ${generated_dir}/${stem}.grpc.pb.h)
    set(plugin --grpc_out=${generated_dir}
               --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>)
  endif()
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated_dir} ${plugin}
            ${schema}
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${schema}
    COMMENT "Generating ${stem}"
    VERBATIM)
  list(APPEND generated_sources ${outputs})
endforeach()

add_library(aspen_proto STATIC ${generated_sources})
target_include_directories(aspen_proto SYSTEM PUBLIC ${generated_dir})
target_link_libraries(aspen_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)
# Not our code: no warnings. The service stubs all parse the same large headers and share one
# translation unit; message code has file-scope names that collide, so its files stay apart.
target_compile_options(aspen_proto PRIVATE -w)
set_target_properties(aspen_proto PROPERTIES UNITY_BUILD ON)
list(FILTER generated_sources EXCLUDE REGEX "\\.grpc\\.pb\\.cc$")
set_source_files_properties(${generated_sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(ASPEN_FUZZ)
  target_compile_options(aspen_proto PRIVATE -O1 -fno-sanitize=undefined)
endif()
