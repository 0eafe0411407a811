aspen_test(etcd_flags_test LABEL unit DEPS aspen_etcd_flags)
aspen_python_test(etcd_start_test LABEL interop NEEDS aspen-etcd aspen-node SCRIPT start_test.py)
