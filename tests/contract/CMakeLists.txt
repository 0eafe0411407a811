add_library(aspen_log_contract STATIC log_store_samples.cc memory_log_store.cc sim_file_system.cc)
target_include_directories(aspen_log_contract PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_log_contract PUBLIC aspen_base aspen_port)
target_compile_options(aspen_log_contract PRIVATE ${ASPEN_WARNINGS})
# The tests of tests/storage run the two stores' contract suites, also on these implementations.
aspen_test(log_store_test LABEL contract SOURCES log_store_memory_test.cc DEPS aspen_log_contract)

aspen_test(transport_test LABEL contract SOURCES transport_test.cc transport_contract.h
           DEPS aspen_sim_transport aspen_tcp aspen_tls aspen_quic aspen_test_certificates)

add_library(aspen_state_contract STATIC memory_state_store.cc)
target_include_directories(aspen_state_contract PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_state_contract PUBLIC aspen_base aspen_port)
target_compile_options(aspen_state_contract PRIVATE ${ASPEN_WARNINGS})

aspen_test(state_store_test LABEL contract SOURCES state_store_test.cc
           DEPS aspen_state_contract aspen_log_contract)
