aspen_test(remote_test LABEL unit
           SOURCES codec_test.cc delivery_test.cc node_test.cc outbox_test.cc sim_nodes_test.cc
           DEPS aspen_remote)
aspen_test(remote_world_test LABEL sim SOURCES world_test.cc DEPS aspen_remote)
aspen_test(remote_many_nodes_test LABEL sim SOURCES many_nodes_test.cc DEPS aspen_remote)
aspen_test(remote_tcp_test LABEL contract SOURCES tcp_test.cc
           DEPS aspen_tcp_node aspen_test_support)
if(Python3_Interpreter_FOUND)
  aspen_script_test(remote_example_test LABEL contract NEEDS two-nodes child-node partition
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/example_test.py)
endif()
