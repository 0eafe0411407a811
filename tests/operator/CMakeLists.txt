set(ASPEN_LAYER operator)
aspen_test(operator_test COMPUTES LABEL unit DEPS aspen_operator_options)
aspen_python_test(operator_program_test LABEL interop NEEDS aspen-operator SCRIPT program_test.py)
foreach(folder
    control kube_client adapter/kube adapter/x509 adapter/nodes adapter/zoneinfo api plan crd kube
    fake fleet demo)
  add_subdirectory(${folder})
endforeach()
# In two parts, which compile side by side.
file(GLOB reconciling CONFIGURE_DEPENDS control/*_test.cc kube_client/*_test.cc)
set_source_files_properties(${reconciling} PROPERTIES UNITY_GROUP control)
