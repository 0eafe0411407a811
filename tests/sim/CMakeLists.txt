function(aspen_sim_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  target_compile_options(${name} PRIVATE ${ASPEN_WARNINGS})
endfunction()

aspen_sim_library(aspen_wgl SOURCES wgl.cc DEPS aspen_base)
aspen_sim_library(aspen_sim
                  SOURCES batch.cc cluster.cc faults.cc minimise.cc plan.cc promises.cc runner.cc
                          simulation.cc workload.cc
                  DEPS aspen_wgl aspen_runtime fmt::fmt)
aspen_sim_library(aspen_sim_command_line SOURCES command_line.cc
                  DEPS aspen_sim aspen_version CLI11::CLI11)
target_compile_options(aspen_sim_command_line PRIVATE -O0)

aspen_test(sim_tools_test LABEL unit DEPS aspen_sim)

add_subdirectory(core)
add_subdirectory(node)
add_subdirectory(sites)

set(levels aspen_sim_core aspen_sim_node aspen_sim_command_line)
aspen_program(aspen-sim SOURCES main.cc DEPS ${levels})
# The objects with mutants come before the libraries without: the Raft core, and of other modules
# the sources that have any.
get_target_property(replica_mutants aspen_replica ASPEN_MUTANTS)
get_target_property(cluster_mutants aspen_links ASPEN_MUTANTS)
aspen_program(aspen-sim-mutants
              SOURCES main.cc ${replica_mutants} ${cluster_mutants}
                      $<TARGET_OBJECTS:aspen_raft_mutants>
              DEPS ${levels})
target_compile_definitions(aspen-sim-mutants PRIVATE ASPEN_MUTANTS=1)

set(mutants $<TARGET_FILE:aspen-sim-mutants>)
aspen_python_test(sim_mutants_test LABEL mutations EXTENDED TIMEOUT 900
                  NEEDS aspen-sim aspen-sim-mutants
                  SCRIPT mutants-table --check --rung S1 --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# Without a look at single messages, two votes, two leaders or a lost entry must show.
aspen_script_test(sim_mutant_from_outside_test LABEL mutations EXTENDED NEEDS aspen-sim-mutants
                  COMMAND ${mutants} mutants --outside --mutant vote_reply_before_fsync)
aspen_script_test(sim_without_mutant_test LABEL mutations EXTENDED NEEDS aspen-sim-mutants
                  COMMAND ${mutants} run --seeds 100)
