aspen_python_test(image_archive_test LABEL unit EXTENDED)
aspen_python_test(release_test LABEL unit EXTENDED)
# The first time it fetches a Debian; after that it takes seconds.
aspen_python_test(image_test LABEL interop EXTENDED TIMEOUT 1200
  NEEDS aspen-node aspen-etcd aspenctl)
aspen_python_test(compose_test LABEL interop EXTENDED TIMEOUT 1200 NEEDS aspen-etcd aspenctl)
aspen_python_test(tarball_test LABEL interop EXTENDED NEEDS aspen-node aspen-etcd aspenctl)
aspen_python_test(options_test LABEL interop EXTENDED)
