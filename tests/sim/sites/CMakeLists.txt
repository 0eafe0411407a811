# The sanitizers cannot follow its switches between stacks.
if(ASPEN_SANITIZE)
  return()
endif()

file(GLOB sources CONFIGURE_DEPENDS *.cc)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP sites)
set_source_files_properties(main.cc system_calls.cc PROPERTIES UNITY_GROUP main)
# The objects with mistakes come before the libraries without.
foreach(module history backup replication)
  get_target_property(mutants aspen_${module} ASPEN_MUTANTS)
  list(APPEND sources ${mutants})
endforeach()
aspen_program(aspen-sim-sites SOURCES ${sources}
              DEPS aspen_sim_node aspen_sim_command_line aspen_services aspen_replication)
target_compile_definitions(aspen-sim-sites PRIVATE ASPEN_MUTANTS=1)
target_compile_options(aspen-sim-sites PRIVATE ${ASPEN_SMALL})

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS system_calls.cc)
file(STRINGS system_calls.cc wrapped REGEX "^WRAP")
list(TRANSFORM wrapped REPLACE "^WRAP..([^\"]+).*" "LINKER:--wrap=\\1")
target_link_options(aspen-sim-sites PRIVATE ${wrapped})

set(seeds "--first \"\${ASPEN_SIM_FIRST:-1}\" --seeds \"\${ASPEN_SIM_SEEDS:-200}\"")
aspen_script_test(sim_sites_test LABEL sim TIMEOUT 1800 NEEDS aspen-sim-sites
                  COMMAND sh -c "\"$0\" run ${seeds}" $<TARGET_FILE:aspen-sim-sites>)
# A base copy under continuous backup, a failover as a base copy ends, a watch inside a jump, a
# restore to a time between a failover and the next write, a restore to a skipped revision, a
# switchover and a failover from the same timeline.
foreach(seed 585 607 1779 1718 1219 673712941)
  aspen_script_test(sim_sites_seed_${seed}_test LABEL sim NEEDS aspen-sim-sites
                    COMMAND $<TARGET_FILE:aspen-sim-sites> run --seed ${seed})
endforeach()
aspen_script_test(sim_sites_mutants_test LABEL mutations EXTENDED NEEDS aspen-sim-sites
                  COMMAND $<TARGET_FILE:aspen-sim-sites> mutants --seeds 1000)
