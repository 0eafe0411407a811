# The product as it is, over simulated ports.
add_library(aspen_sim_node STATIC border.cc coverage.cc faults.cc history.cc holders.cc host.cc
            host_checks.cc host_process.cc
            laggard.cc minimise.cc operator.cc plan.cc runner.cc small_disks.cc tenants.cc
            transfers.cc watchers.cc workload.cc workload_checks.cc world.cc ../promises.cc)
target_include_directories(aspen_sim_node PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(aspen_sim_node PUBLIC aspen_data_directory aspen_node_peers aspen_pipeline
                      aspen_replica aspen_links aspen_wal aspen_posix aspen_log_contract
                      aspen_state_contract aspen_sim_transport aspen_wgl aspen_batch fmt::fmt)
# gcc 12 takes the unused members of a moved variant for uninitialised reads.
target_compile_options(aspen_sim_node PRIVATE ${ASPEN_WARNINGS}
                                              $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)

aspen_program(aspen-sim-node SOURCES main.cc DEPS aspen_sim_node aspen_sim_command_line)
# The objects with mistakes come before the libraries without: the core, and of other modules the
# sources that have any.
get_target_property(replica_mutants aspen_replica ASPEN_MUTANTS)
get_target_property(cluster_mutants aspen_links ASPEN_MUTANTS)
aspen_program(aspen-sim-node-mutants
              SOURCES main.cc ${replica_mutants} ${cluster_mutants}
                      $<TARGET_OBJECTS:aspen_raft_mutants>
              DEPS aspen_sim_node aspen_sim_command_line)
target_compile_definitions(aspen-sim-node-mutants PRIVATE ASPEN_MUTANTS=1)

aspen_test(sim_node_test LABEL sim SOURCES share_test.cc failover_test.cc DEPS aspen_sim_node)
