aspen_python_test(released_data_test LABEL interop NEEDS aspen-node aspenctl
  SCRIPT released_test.py data)
aspen_python_test(released_roll_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT released_test.py roll)
aspen_python_test(released_jobs_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT jobs_test.py)
aspen_python_test(released_builds_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT builds_test.py)
# The members' addresses are part of the data.
set_tests_properties(released_data_test released_roll_test released_jobs_test released_builds_test
                     PROPERTIES RESOURCE_LOCK released_ports)
aspen_python_test(released_location_test LABEL interop EXTENDED NEEDS aspen-node aspenctl
  SCRIPT location_test.py)
