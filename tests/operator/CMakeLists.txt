aspen_test(operator_test LABEL unit DEPS aspen_operator_options)
aspen_python_test(operator_program_test LABEL interop NEEDS aspen-operator SCRIPT program_test.py)
foreach(folder
    control adapter/kube adapter/x509 adapter/nodes adapter/zoneinfo api plan crd kube fake fleet
    demo)
  add_subdirectory(${folder})
endforeach()
