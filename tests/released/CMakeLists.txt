if(Python3_Interpreter_FOUND)
  foreach(part data roll)
    aspen_script_test(released_${part}_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released_test.py ${part})
    if(TEST released_${part}_test)
      # The members' addresses are part of the data.
      set_tests_properties(released_${part}_test PROPERTIES RESOURCE_LOCK released_ports)
    endif()
  endforeach()
  aspen_script_test(released_location_test LABEL interop TIMEOUT 300 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/location_test.py)
endif()
