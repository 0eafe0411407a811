add_library(aspen_loopback_server STATIC loopback_server.cc)
target_include_directories(aspen_loopback_server PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_loopback_server PUBLIC aspen_base PRIVATE OpenSSL::SSL
                      Threads::Threads)
target_compile_options(aspen_loopback_server PRIVATE ${ASPEN_WARNINGS})
aspen_test(operator_kube_test ALONE LABEL contract
           SOURCES cluster_access_test.cc cpprest_transport_test.cc
           DEPS aspen_operator_kube aspen_loopback_server aspen_test_certificates)

aspen_program(real_api_server_test SOURCES real_api_server_test.cc
              DEPS aspen_operator_kube aspen_kube_client aspen_posix aspen_test_main)
aspen_python_test(operator_api_server_test LABEL kube TIMEOUT 400 NEEDS real_api_server_test
  SCRIPT real_api_server_test.py $<TARGET_FILE:real_api_server_test>)
