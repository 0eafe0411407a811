aspen_python_test(image_archive_test LABEL unit EXTENDED)
aspen_python_test(release_test LABEL unit EXTENDED)
# The first time it fetches a Debian; after that it takes seconds.
aspen_python_test(image_test LABEL images EXTENDED TIMEOUT 1200
  NEEDS aspen-node aspen-etcd aspenctl)
aspen_python_test(compose_test LABEL images EXTENDED TIMEOUT 1200 NEEDS aspen-etcd aspenctl)
aspen_python_test(kubeadm_test LABEL kube-long TIMEOUT 2400 NEEDS aspen-etcd aspenctl)
# It runs last, because it leaves static pods on the nodes.
set_tests_properties(kubeadm_test PROPERTIES RESOURCE_LOCK kubernetes)
foreach(earlier backup takeover volumes quorum upgrade issuer outages rotation standby)
  set_property(TEST kubeadm_test APPEND PROPERTY DEPENDS kube_${earlier}_test)
endforeach()
aspen_python_test(tarball_test LABEL images EXTENDED NEEDS aspen-node aspen-etcd aspenctl)
aspen_python_test(options_test LABEL images EXTENDED)
aspen_python_test(sbom_test LABEL unit EXTENDED)
if(ASPEN_HARDENING AND NOT ASPEN_SANITIZE)
  set(programs ${ASPEN_INSTALLED})
  if(NOT ASPEN_OPERATOR)
    list(REMOVE_ITEM programs aspen-operator)
  endif()
  aspen_python_test(hardening_test LABEL interop SHORT SCRIPT hardening_test.py ${programs}
    NEEDS ${programs})
endif()
