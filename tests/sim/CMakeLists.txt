add_library(aspen_wgl STATIC wgl.cc)
target_include_directories(aspen_wgl PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_wgl PUBLIC aspen_base)
target_compile_options(aspen_wgl PRIVATE ${ASPEN_WARNINGS})

# What the runners of both rungs share.
add_library(aspen_batch STATIC batch.cc story.cc)
target_include_directories(aspen_batch PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_batch PUBLIC aspen_base PRIVATE fmt::fmt)
target_compile_options(aspen_batch PRIVATE ${ASPEN_WARNINGS})

add_library(aspen_sim_command_line STATIC command_line.cc)
target_include_directories(aspen_sim_command_line PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_sim_command_line PUBLIC aspen_batch aspen_version CLI11::CLI11)
target_compile_options(aspen_sim_command_line PRIVATE ${ASPEN_WARNINGS})

# The world knows the core by its header alone: a program links either the core as it is or the one
# with mistakes, so the codec is compiled in here, since aspen_wire would bring the first along.
add_library(aspen_sim STATIC core/faults.cc core/holders.cc core/model_disk.cc core/model_leases.cc core/model_state.cc
            core/network.cc core/operator.cc core/oracle.cc core/plan.cc promises.cc core/replica.cc core/replica_checks.cc
            core/replica_clients.cc core/replica_state.cc core/revisions.cc core/runner.cc core/trace.cc core/watchers.cc
            core/workload.cc core/world.cc core/world_recovery.cc ${CMAKE_SOURCE_DIR}/node/wire/raft_codec.cc)
target_include_directories(aspen_sim PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_sim PUBLIC aspen_wgl aspen_batch aspen_kv aspen_base fmt::fmt)
target_compile_options(aspen_sim PRIVATE ${ASPEN_WARNINGS})

# The objects of the replica that know neither actors nor a disk, in the same two ways.
foreach(core aspen_raft aspen_raft_mutants)
  add_library(${core}_and_clients STATIC ${CMAKE_SOURCE_DIR}/node/replica/state/lease_clock.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/large_delete.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watch_fragments.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watch_limits.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watch_memory.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watch_access.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watch_history.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watch_pages.cc
              ${CMAKE_SOURCE_DIR}/node/replica/watches/watches.cc
              ${CMAKE_SOURCE_DIR}/node/wire/event_codec.cc)
  target_link_libraries(${core}_and_clients PUBLIC ${core} aspen_kv)
  target_compile_options(${core}_and_clients PRIVATE ${ASPEN_WARNINGS})
endforeach()

aspen_program(aspen-sim SOURCES main.cc
              DEPS aspen_sim aspen_sim_command_line aspen_raft_and_clients)
aspen_program(aspen-sim-mutants SOURCES main.cc
              DEPS aspen_sim aspen_sim_command_line aspen_raft_mutants_and_clients)

aspen_test(wgl_test LABEL unit SOURCES wgl_test.cc DEPS aspen_wgl)
aspen_test(batch_test LABEL unit SOURCES batch_test.cc DEPS aspen_batch)
aspen_test(sim_test LABEL sim TIMEOUT 900 SOURCES core/share_test.cc core/failover_test.cc
           DEPS aspen_sim aspen_raft_and_clients)
aspen_test(sim_mutants_test LABEL mutations EXTENDED SOURCES core/mutants_test.cc
           DEPS aspen_sim aspen_raft_mutants_and_clients)

add_subdirectory(node)
add_subdirectory(sites)
