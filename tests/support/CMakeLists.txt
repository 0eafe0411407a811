add_library(aspen_test_support STATIC child_process.cc ports.cc raw_connection.cc udp_relay.cc)
target_include_directories(aspen_test_support PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_test_support PUBLIC aspen_base)
target_compile_options(aspen_test_support PRIVATE ${ASPEN_WARNINGS})
aspen_test(support_test LABEL unit DEPS aspen_test_support
  SOURCES child_process_test.cc enumerators_test.cc ports_test.cc)
aspen_python_test(wait_until_test LABEL unit)

add_library(aspen_test_checkout STATIC checkout.cc)
target_include_directories(aspen_test_checkout PUBLIC ${CMAKE_SOURCE_DIR})
target_compile_definitions(aspen_test_checkout PRIVATE ASPEN_CHECKOUT="${CMAKE_SOURCE_DIR}")
target_compile_options(aspen_test_checkout PRIVATE ${ASPEN_WARNINGS})

add_library(aspen_test_cluster STATIC cluster.cc)
target_link_libraries(aspen_test_cluster PUBLIC aspen_test_support aspen_stubs PRIVATE fmt::fmt)
target_compile_options(aspen_test_cluster PRIVATE ${ASPEN_WARNINGS} -O0)  # it only waits
# Apart from the unit tests, which ThreadSanitizer runs without gRPC.
aspen_test(cluster_starter_test LABEL interop SOURCES cluster_test.cc DEPS aspen_test_cluster)

add_library(aspen_test_certificates STATIC certificates.cc)
target_include_directories(aspen_test_certificates PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_test_certificates PUBLIC aspen_base PRIVATE OpenSSL::Crypto)
target_compile_options(aspen_test_certificates PRIVATE ${ASPEN_WARNINGS})
