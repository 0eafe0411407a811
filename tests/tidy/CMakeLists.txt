# The rules of the house, as tests.
aspen_script_test(tidy LABEL tidy TIMEOUT 1000
                  COMMAND nice ${CMAKE_CURRENT_SOURCE_DIR}/tidy --build ${CMAKE_BINARY_DIR})
aspen_script_test(tidy_self_test LABEL tidy COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/self_test)
aspen_script_test(scripts LABEL tidy COMMAND nice ${CMAKE_CURRENT_SOURCE_DIR}/scripts)
aspen_tests_give_way(tidy scripts)
aspen_script_test(link_modules LABEL tidy TIMEOUT 600
                  COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target aspen_link_tests)
