aspen_python_test(operator_fake_test LABEL unit EXTENDED SCRIPT fake_test.py)
aspen_python_test(operator_faults_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT faults_test.py)
aspen_python_test(operator_authority_test LABEL interop EXTENDED
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT authority_test.py)
aspen_python_test(operator_change_test LABEL interop EXTENDED
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT change_test.py)
aspen_python_test(operator_deletion_test LABEL interop EXTENDED TIMEOUT 300
  NEEDS aspen-node aspenctl aspen-operator SCRIPT deletion_test.py)
aspen_python_test(operator_snapshot_test LABEL interop EXTENDED
  NEEDS aspen-node aspenctl aspen-operator SCRIPT snapshot_test.py)
aspen_python_test(operator_lost_log_test LABEL interop EXTENDED TIMEOUT 300
  NEEDS aspen-node aspenctl aspen-operator SCRIPT lost_log_test.py)
aspen_python_test(operator_transport_test LABEL interop EXTENDED TIMEOUT 300
  NEEDS aspen-node aspenctl aspen-operator SCRIPT transport_test.py)
aspen_python_test(operator_clients_test LABEL interop EXTENDED TIMEOUT 300
  NEEDS aspenctl aspen-operator SCRIPT clients_test.py)
aspen_python_test(operator_auth_test LABEL interop EXTENDED TIMEOUT 300
  NEEDS aspen-node aspenctl aspen-operator SCRIPT auth_test.py)
aspen_python_test(operator_migration_test LABEL interop EXTENDED TIMEOUT 300
  NEEDS aspen-node aspenctl aspen-operator SCRIPT migration_test.py)
aspen_python_test(operator_rest_test LABEL interop EXTENDED TIMEOUT 180
  NEEDS aspen-node aspenctl aspen-operator SCRIPT rest_test.py)
aspen_python_test(operator_upgrade_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT upgrade_test.py)
aspen_python_test(operator_released_pods_test LABEL interop EXTENDED
  NEEDS aspen-node aspenctl SCRIPT upgrade_test.py pods)
