if(Python3_Interpreter_FOUND)
  aspen_script_test(operator_fake_test LABEL unit
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/fake_test.py)
  aspen_script_test(operator_faults_test LABEL interop TIMEOUT 600
    NEEDS aspen-node aspenctl aspen-operator aspen-writers
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults_test.py)
  aspen_script_test(operator_authority_test LABEL interop TIMEOUT 300
    NEEDS aspen-node aspenctl aspen-operator aspen-writers
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/authority_test.py)
  aspen_script_test(operator_change_test LABEL interop TIMEOUT 300
    NEEDS aspen-node aspenctl aspen-operator aspen-writers
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/change_test.py)
  aspen_script_test(operator_rest_test LABEL interop TIMEOUT 180
    NEEDS aspen-node aspenctl aspen-operator
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/rest_test.py)
endif()
