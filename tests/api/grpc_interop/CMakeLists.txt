set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
set(outputs ${generated}/test_service.pb.cc ${generated}/test_service.pb.h
    ${generated}/test_service.grpc.pb.cc ${generated}/test_service.grpc.pb.h)
add_custom_command(
  OUTPUT ${outputs}
  COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated}
          --grpc_out=${generated} --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>
          test_service.proto
  DEPENDS test_service.proto
  VERBATIM)
add_library(aspen_test_service_proto STATIC ${outputs})
target_include_directories(aspen_test_service_proto SYSTEM PUBLIC ${generated})
target_link_libraries(aspen_test_service_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)
target_compile_options(aspen_test_service_proto PRIVATE -w -O0 -g0)

add_library(aspen_test_service STATIC test_server.cc test_service.cc)
target_link_libraries(aspen_test_service PUBLIC aspen_client_port aspen_test_service_proto)
target_compile_options(aspen_test_service PRIVATE ${ASPEN_WARNINGS} -O0 -g0)

aspen_test(grpc_cases_test LABEL contract DEPS aspen_test_service)
aspen_program(aspen-test-service SOURCES main.cc DEPS aspen_test_service)
