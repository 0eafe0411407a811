aspen_test(etcd_flags_test LABEL unit DEPS aspen_etcd_flags)
aspen_python_test(etcd_configurations_test LABEL interop EXTENDED NEEDS aspen-etcd
                  SCRIPT configurations_test.py)
aspen_python_test(etcd_rename_test LABEL interop EXTENDED NEEDS aspen-etcd aspen-node
                  SCRIPT rename_test.py)
aspen_python_test(etcd_start_test LABEL interop NEEDS aspen-etcd aspen-node SCRIPT start_test.py)
aspen_python_test(etcd_clients_test LABEL interop EXTENDED NEEDS aspen-etcd aspen-node aspenctl
                  SCRIPT clients_test.py)
aspen_python_test(etcd_conversion_test LABEL interop NEEDS aspen-etcd aspenctl
                  SCRIPT conversion_test.py)
aspen_python_test(etcd_directory_test LABEL interop EXTENDED NEEDS aspen-etcd aspenctl
                  SCRIPT directory_test.py)
aspen_script_test(etcd_conversion_debian_test LABEL interop EXTENDED NEEDS aspen-etcd aspenctl
                  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/with-debian-etcd ${Python3_EXECUTABLE}
                          ${CMAKE_CURRENT_SOURCE_DIR}/conversion_test.py)
foreach(program node etcd)
  aspen_python_test(missing_files_${program}_test LABEL interop EXTENDED TIMEOUT 600
                    NEEDS aspen-${program} aspenctl SCRIPT missing_files_test.py aspen-${program})
  aspen_python_test(missing_files_upgraded_${program}_test LABEL interop EXTENDED TIMEOUT 600
                    NEEDS aspen-${program} aspenctl
                    SCRIPT missing_files_test.py aspen-${program} 135ce28)
endforeach()
aspen_python_test(log_files_test LABEL interop NEEDS aspen-etcd aspen-node aspenctl)
aspen_python_test(restored_join_test LABEL interop NEEDS aspen-etcd aspen-node aspenctl)
aspen_python_test(etcd_security_test LABEL interop NEEDS aspen-etcd SCRIPT security_test.py)
aspen_python_test(etcd_trust_test LABEL interop NEEDS aspen-etcd aspenctl
                  SCRIPT trust_test.py)
aspen_python_test(etcd_switch_test LABEL interop NEEDS aspen-etcd aspen-node aspenctl
                  SCRIPT switch_test.py)
aspen_python_test(etcd_live_copy_test LABEL interop NEEDS aspen-etcd aspenctl
                  SCRIPT live_copy_test.py)
aspen_python_test(etcd_advice_test LABEL interop EXTENDED NEEDS aspen-etcd aspen-node aspenctl
                  SCRIPT advice_test.py)
aspen_script_test(etcd_switch_debian_test LABEL interop EXTENDED
                  NEEDS aspen-etcd aspen-node aspenctl
                  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/with-debian-etcd ${Python3_EXECUTABLE}
                          ${CMAKE_CURRENT_SOURCE_DIR}/switch_test.py)
aspen_python_test(etcd_signals_test LABEL interop NEEDS aspen-etcd aspenctl
                  SCRIPT signals_test.py)
aspen_python_test(apiserver_switch_test LABEL kube-long TIMEOUT 1500 NEEDS aspen-etcd aspenctl)
# It needs no cluster, but it and a test that loads the cluster would starve each other of CPU.
set_tests_properties(apiserver_switch_test PROPERTIES RESOURCE_LOCK kubernetes)
