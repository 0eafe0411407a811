aspen_python_test(released_data_test LABEL interop NEEDS aspen-node aspen-etcd aspenctl
  SCRIPT released_test.py data)
aspen_python_test(released_roll_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT released_test.py roll)
aspen_python_test(released_jobs_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT jobs_test.py)
aspen_python_test(released_builds_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT builds_test.py)
# The members' addresses are part of the data.
set_tests_properties(released_data_test released_roll_test released_jobs_test released_builds_test
                     PROPERTIES RESOURCE_LOCK released_ports)
aspen_python_test(released_join_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT join_test.py)
aspen_python_test(released_old_member_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT old_member_test.py)
aspen_python_test(released_location_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT location_test.py)
aspen_python_test(released_replication_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl SCRIPT replication_test.py)
aspen_python_test(released_migration_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT migration_test.py)
if(ASPEN_QUIC)
  aspen_python_test(released_quic_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
    SCRIPT quic_test.py)
endif()
if(NOT ASPEN_SANITIZE)
  aspen_python_test(released_examples_test LABEL unit EXTENDED TIMEOUT 900
    NEEDS ${ASPEN_LIBRARIES} aspen_assembly
    SCRIPT library_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(released_examples_test PROPERTIES COST 900)
endif()
