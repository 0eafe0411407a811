aspen_test(operator_plan_test LABEL unit
  SOURCES backups_test.cc bootstrap_test.cc children_test.cc exchange_test.cc heal_test.cc
          hibernate_test.cc node_selector_test.cc pod_design_test.cc quorum_test.cc
          recover_test.cc renew_test.cc roll_test.cc scale_test.cc schedule_test.cc silence_test.cc
          status_test.cc takeover_test.cc view_test.cc enforcement_test.cc prefix_rules_test.cc
          network_policy_test.cc ownership_test.cc address_ranges_test.cc client_access_test.cc
          stall_test.cc certificate_index_test.cc
  DEPS aspen_operator_plan)
target_compile_definitions(operator_plan_test PRIVATE
  ASPEN_RELEASE_OBJECTS="${CMAKE_CURRENT_SOURCE_DIR}")
file(GLOB worlds_sources CONFIGURE_DEPENDS world*.cc errands.cc *_model.cc)
list(FILTER worlds_sources EXCLUDE REGEX "worlds_(test|main)")
aspen_program(operator-worlds SOURCES worlds_main.cc ${worlds_sources}
              DEPS aspen_spec_samples aspen_sim_command_line)
aspen_test(operator_worlds_test COMPUTES LABEL sim TIMEOUT 120
           SOURCES worlds_test.cc ${worlds_sources} DEPS aspen_spec_samples)
