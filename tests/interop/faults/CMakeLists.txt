aspen_python_test(aspenctl_recover_test LABEL interop NEEDS aspen-node aspenctl)
aspen_python_test(log_volume_test LABEL interop EXTENDED TIMEOUT 120 NEEDS aspen-node aspenctl)
aspen_python_test(incidents_test LABEL interop EXTENDED TIMEOUT 600
  NEEDS aspen-node aspenctl aspen_slow_sync)
aspen_python_test(stalled_disk_test LABEL interop EXTENDED TIMEOUT 180
  NEEDS aspen-node aspenctl aspen_slow_sync)
aspen_python_test(other_directory_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(damage_repair_test LABEL interop TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT damage_test.py repair)
aspen_python_test(damage_flips_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl
  SCRIPT damage_test.py flips)
aspen_python_test(divergence_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(room_test LABEL interop EXTENDED NEEDS aspen-node aspenctl)
aspen_python_test(disk_space_test LABEL interop EXTENDED TIMEOUT 900 NEEDS aspen-node aspenctl)
aspen_python_test(memory_limit_test LABEL interop EXTENDED TIMEOUT 600 NEEDS aspen-node aspenctl)
aspen_python_test(client_memory_test LABEL interop EXTENDED TIMEOUT 3600 NEEDS aspen-node aspenctl)
