if(Python3_Interpreter_FOUND)
  foreach(helm helm3 helm4)
    aspen_script_test(chart_${helm}_test LABEL interop
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/chart_test.py ${helm})
  endforeach()
  aspen_script_test(crd_reference_test LABEL unit
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/crd_reference_test.py)
  aspen_script_test(argocd_health_test LABEL interop
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/argocd_health_test.py)
  aspen_script_test(rules_test LABEL interop
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/rules_test.py)
  aspen_script_test(prometheus_queries_test LABEL interop TIMEOUT 200 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/prometheus_test.py)
  # There is one definition of AspenCluster in a Kubernetes: one test at a time installs it.
  foreach(test kube_chart kube_prometheus)
    aspen_script_test(${test}_test LABEL kube TIMEOUT 900 NEEDS aspen-node aspenctl aspen-operator
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py)
    if(TEST ${test}_test)
      set_tests_properties(${test}_test PROPERTIES RESOURCE_LOCK kubernetes COST 200)
    endif()
  endforeach()
endif()
