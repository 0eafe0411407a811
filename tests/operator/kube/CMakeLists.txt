if(TARGET aspen_client)
  aspen_program(aspen-writers SOURCES writers.cc DEPS aspen_client aspen_base CLI11::CLI11)
  target_compile_options(aspen-writers PRIVATE -Og)  # it waits for the nodes most of its time
endif()

aspen_python_test(kube_life_test LABEL kube TIMEOUT 900
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT life_test.py)
aspen_python_test(kube_backup_test LABEL kube-long TIMEOUT 900
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT backup_test.py)
aspen_python_test(kube_takeover_test LABEL kube-long TIMEOUT 600
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT takeover_test.py)
aspen_python_test(kube_volumes_test LABEL kube-long TIMEOUT 900
  NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT volumes_test.py)
aspen_python_test(kube_auth_test LABEL kube TIMEOUT 600
  NEEDS aspen-node aspenctl aspen-operator booking SCRIPT auth_test.py)
foreach(test quorum upgrade issuer standby switchover storage_class)
  aspen_python_test(kube_${test}_test LABEL kube-long TIMEOUT 1500
    NEEDS aspen-node aspenctl aspen-operator aspen-writers SCRIPT ${test}_test.py)
endforeach()
aspen_python_test(kube_outages_test LABEL kube-long TIMEOUT 2400
  NEEDS aspen-node aspenctl aspen-operator aspen-writers
  SCRIPT life_test.py --only api,node,silent,hibernate)
# No write may fail during a CA rotation, so a stall of the machine must not start an election.
aspen_python_test(kube_rotation_test LABEL kube-long TIMEOUT 1500
  NEEDS aspen-node aspenctl aspen-operator aspen-writers
  SCRIPT life_test.py --only authority,renewal --spec [[{"settings":{"electionTimeout":"10s"}}]])
# There is one definition of AspenCluster in a Kubernetes: one test at a time installs it. Those
# tests take the longest and begin first.
if(TEST kube_life_test)
  set_tests_properties(kube_life_test PROPERTIES RESOURCE_LOCK kubernetes COST 2000)
  set_tests_properties(kube_backup_test PROPERTIES RESOURCE_LOCK kubernetes COST 200)
  set_tests_properties(kube_takeover_test PROPERTIES RESOURCE_LOCK kubernetes COST 100)
  set_tests_properties(kube_auth_test PROPERTIES RESOURCE_LOCK kubernetes COST 50)
  set_tests_properties(kube_volumes_test PROPERTIES RESOURCE_LOCK kubernetes COST 150)
  set_tests_properties(kube_quorum_test kube_upgrade_test kube_issuer_test kube_outages_test
                       kube_rotation_test kube_standby_test kube_switchover_test
                       kube_storage_class_test PROPERTIES RESOURCE_LOCK kubernetes)
endif()
