aspen_program(etcd-diff
  SOURCES differential.cc differential_answers.cc differential_history.cc differential_leases.cc
          differential_requests.cc differential_server.cc differential_watches.cc
  DEPS aspen_base aspen_stubs CLI11::CLI11 fmt::fmt)
target_compile_options(etcd-diff PRIVATE -Og)  # it waits for the servers most of its time

aspen_python_test(endpoints_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(monitoring_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(watch_header_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(status_revision_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(large_revoke_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(large_range_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(watch_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(lease_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(etcdctl_lock_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(mirror_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(json_gateway_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(differential_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl etcd-diff)
aspen_python_test(hosting_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(apiserver_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
aspen_python_test(apiserver_move_test LABEL kube TIMEOUT 400 NEEDS aspen-node aspenctl)
# These two run with every version of etcdctl that they find.
aspen_python_test(etcdctl_test LABEL interop TIMEOUT 900 NEEDS aspen-node aspenctl)
aspen_python_test(etcdctl_members_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl)
# It wants a rate of writes, so nothing runs beside it.
aspen_python_test(etcdctl_perf_test LABEL bench TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT etcdctl_test.py --perf)
if(TEST etcdctl_perf_test)
  set_tests_properties(etcdctl_perf_test PROPERTIES RUN_SERIAL ON)
endif()
