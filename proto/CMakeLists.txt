# Generated code of all schemas. Its headers are included as "etcd/rpc.pb.h" or
# "aspen/v1/cluster.grpc.pb.h".
#   aspen_proto        all messages
#   aspen_stubs        the gRPC stubs that node/client calls. The server uses none
#   aspen_test_stubs   the stubs that only tests call
set(data_path etcd/auth etcd/kv etcd/rpc)
set(administration aspen/v1/access aspen/v1/actors aspen/v1/cluster aspen/v1/diagnostics
                   aspen/v1/standby)
set(server_only etcd/election etcd/lock grpc/health/v1/health)

set(generated_dir ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated_dir})

# A library of the messages (KIND pb) or the stubs (grpc.pb) of the schemas in ARGN. It is one
# translation unit, because they all parse the same large headers.
function(aspen_generate target kind)
  set(generator --cpp_out=${generated_dir})
  if(kind STREQUAL "grpc.pb")
    set(generator --grpc_out=${generated_dir}
                  --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>)
  endif()
  set(text "#include <google/protobuf/generated_message_reflection.h>\n")
  set(generated "")
  foreach(schema IN LISTS ARGN)
    set(outputs ${generated_dir}/${schema}.${kind}.cc ${generated_dir}/${schema}.${kind}.h)
    add_custom_command(
      OUTPUT ${outputs}
      COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} ${generator} ${schema}.proto
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${schema}.proto
      COMMENT "Generating ${schema}.${kind}"
      VERBATIM)
    list(APPEND generated ${outputs})
    # protoc gives two static variables the same names in every file.
    string(MAKE_C_IDENTIFIER ${schema} suffix)
    foreach(name schemas file_default_instances)
      string(APPEND text "#undef ${name}\n#define ${name} ${name}_${suffix}\n")
    endforeach()
    string(APPEND text "#include \"${schema}.${kind}.cc\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${generated_dir}/${target}.cc CONTENT "${text}")
  set_source_files_properties(${generated} PROPERTIES HEADER_FILE_ONLY ON)
  add_library(${target} STATIC ${generated_dir}/${target}.cc ${generated})
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
  target_include_directories(${target} SYSTEM PUBLIC ${generated_dir})
  target_link_libraries(${target} PUBLIC protobuf::libprotobuf)
  target_compile_options(${target} PRIVATE -w)
  if(ASPEN_FUZZ)
    target_compile_options(${target} PRIVATE -O1 -fno-sanitize=undefined)
  endif()
endfunction()

aspen_generate(aspen_etcd_proto pb ${data_path})
aspen_generate(aspen_proto pb ${administration} ${server_only} grpc/reflection/v1/reflection)
target_link_libraries(aspen_proto PUBLIC aspen_etcd_proto)
target_compile_options(aspen_proto PRIVATE ${ASPEN_SMALL})

# A stub only forwards to gRPC's library, and most of its code is for servers and is never called.
aspen_generate(aspen_stubs grpc.pb etcd/rpc ${administration})
aspen_generate(aspen_test_stubs grpc.pb ${server_only})
target_link_libraries(aspen_stubs PUBLIC aspen_proto gRPC::grpc++)
target_link_libraries(aspen_test_stubs PUBLIC aspen_stubs)
target_compile_options(aspen_stubs PRIVATE -O0 -g0)
target_compile_options(aspen_test_stubs PRIVATE -O0 -g0)

add_library(aspen_openssl_lifetime OBJECT openssl_lifetime.cc)
target_compile_options(aspen_openssl_lifetime PRIVATE ${ASPEN_WARNINGS})
target_link_libraries(aspen_openssl_lifetime PUBLIC OpenSSL::Crypto)
target_link_libraries(aspen_stubs INTERFACE aspen_openssl_lifetime
                                            $<TARGET_OBJECTS:aspen_openssl_lifetime>)
