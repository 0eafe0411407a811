# The timeout allows for the first Go build on a busy machine.
aspen_python_test(robustness_test LABEL interop EXTENDED TIMEOUT 1800
                  NEEDS aspen-etcd aspen-etcd-failpoints aspenctl)
