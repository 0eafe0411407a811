foreach(mode local context)
  aspen_python_test(kube_quickstart_${mode}_test LABEL kube TIMEOUT 900
    NEEDS aspen-node aspenctl aspen-operator SCRIPT quickstart_test.py ${mode})
  set_tests_properties(kube_quickstart_${mode}_test
                       PROPERTIES RESOURCE_LOCK kubernetes COST 900)
endforeach()
