file(GLOB rule_tests CONFIGURE_DEPENDS *_test.cc)
list(FILTER rule_tests EXCLUDE REGEX "worlds_test")
aspen_test(operator_plan_test LABEL unit SOURCES ${rule_tests}
           DEPS aspen_operator_control aspen_test_checkout)
file(GLOB worlds_sources CONFIGURE_DEPENDS world*.cc errands.cc *_model.cc)
list(FILTER worlds_sources EXCLUDE REGEX "worlds_(test|main)")
aspen_program(operator-worlds SOURCES worlds_main.cc ${worlds_sources}
              DEPS aspen_spec_samples aspen_sim_command_line)
aspen_test(operator_worlds_test COMPUTES LABEL sim TIMEOUT 120
           SOURCES worlds_test.cc ${worlds_sources} DEPS aspen_spec_samples)
