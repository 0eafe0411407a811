aspen_test(node_test LABEL unit DEPS aspen_node_health aspen_node_peers)
if(Python3_Interpreter_FOUND)
  aspen_script_test(replicated_counter_test LABEL interop NEEDS replicated-counter
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/replicated_counter_test.py)
endif()
