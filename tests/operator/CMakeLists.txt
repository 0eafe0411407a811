aspen_test(operator_test LABEL unit DEPS aspen_operator_options)
if(Python3_Interpreter_FOUND)
  aspen_script_test(operator_program_test LABEL interop NEEDS aspen-operator
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/program_test.py)
endif()
foreach(folder
    control adapter/kube adapter/x509 adapter/nodes adapter/zoneinfo api plan crd kube fake)
  add_subdirectory(${folder})
endforeach()
