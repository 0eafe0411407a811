aspen_python_test(lifecycle_model_test LABEL unit SCRIPT model_test.py)
aspen_python_test(lifecycle_test LABEL interop EXTENDED TIMEOUT 1800
  NEEDS aspen-node aspen-etcd aspenctl
  SCRIPT run --cover --without disks --without prefixes --without standbys
         --without incidents --steps 8 --seed 706 --seed 143 --seed 96 --seed 189)
# .ci/jobs/lifecycle runs its campaign on what this test builds, and needs aspen_slow_sync.
aspen_python_test(lifecycle_short_test LABEL interop EXTENDED TIMEOUT 900
  NEEDS aspen-node aspen-etcd aspenctl aspen_slow_sync
  SCRIPT run --without etcd --without releases --without prefixes --without standbys
         --without disks --without incidents --steps 6 --seed 141)
aspen_python_test(lifecycle_prefix_test LABEL interop EXTENDED TIMEOUT 900
  NEEDS aspen-node aspen-etcd aspenctl
  SCRIPT run --without etcd --without releases --without standbys --without disks
         --without incidents --steps 7 --seed 41)
aspen_python_test(lifecycle_standby_test LABEL interop EXTENDED TIMEOUT 900
  NEEDS aspen-node aspen-etcd aspenctl
  SCRIPT run --without etcd --without releases --without prefixes --without disks
         --without incidents --steps 6 --seed 241)
aspen_python_test(lifecycle_disk_test LABEL interop EXTENDED TIMEOUT 900
  NEEDS aspen-node aspen-etcd aspenctl
  SCRIPT run --without etcd --without releases --only fill-cluster --steps 4 --seed 1)
aspen_python_test(lifecycle_incident_test LABEL interop EXTENDED TIMEOUT 900
  NEEDS aspen-node aspen-etcd aspenctl aspen_slow_sync
  SCRIPT run --cover --without etcd --without releases --only enable-auth --only hang-disks
         --only leak-connections --only leak-watches --steps 4 --seed 9)
