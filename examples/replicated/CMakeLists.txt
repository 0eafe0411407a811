# An example that embeds an Aspen node and runs its own actor on it. It needs the full source tree:
# the actor library does not include the node.
if(TARGET aspen_assembly)
  add_executable(replicated-counter replicated_counter.cc)
  target_include_directories(replicated-counter PRIVATE ${CMAKE_SOURCE_DIR}/node/actors/include)
  target_link_libraries(replicated-counter PRIVATE aspen_assembly)
endif()
