get_target_property(durable_mutants aspen_durable ASPEN_MUTANTS)
aspen_test(durable_test COMPUTES LABEL sim DEPS aspen_durable
           SOURCES admin_test.cc bank_load_test.cc bank_test.cc effect_test.cc entity_test.cc
                   host_test.cc inbox_test.cc mail_test.cc public_header_test.cc receipts_test.cc
                   released_test.cc ${durable_mutants}
           DEFINITIONS ASPEN_MUTANTS=1)
aspen_test(durable_schema_test LABEL sim DEPS aspen_durable SOURCES schema_test.cc shapes_test.cc)
aspen_python_test(durable_diagnostics_test LABEL unit EXTENDED SCRIPT diagnostics_test.py)
# The public headers include each other as programs do.
target_include_directories(durable_test PRIVATE ${CMAKE_SOURCE_DIR}/node/actors/include)
aspen_test(store_test LABEL contract SOURCES store_test.cc
           DEPS aspen_embedded aspen_store_client aspen_test_support)

aspen_program(durable-bank SOURCES bank_node.cc
              DEPS aspen_durable aspen_embedded aspen_store_client aspen_tcp_node)
target_compile_options(durable-bank PRIVATE -O1 -g0)
aspen_python_test(durable_processes_test LABEL interop EXTENDED SCRIPT processes_test.py
                  NEEDS aspen-node aspenctl durable-bank contract_tests booking store-client)
aspen_python_test(durable_other_build_test LABEL interop EXTENDED SCRIPT other_build_test.py
                  NEEDS aspen-node aspenctl durable-bank booking)
