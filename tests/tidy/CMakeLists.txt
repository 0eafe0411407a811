# The project's rules, as tests. The quick tier has those that need no tool but Python.
set(tidy ${CMAKE_CURRENT_SOURCE_DIR}/tidy --build ${CMAKE_BINARY_DIR})
aspen_script_test(tidy_rules LABEL tidy COMMAND ${tidy} --skip header-alone --skip format)
aspen_python_test(docs_test LABEL tidy)
aspen_python_test(site_test LABEL tidy EXTENDED)
aspen_python_test(operator_docs_test LABEL tidy)
aspen_script_test(tidy LABEL tidy EXTENDED TIMEOUT 1000
                  NEEDS aspen_test_stubs aspen_test_service_proto COMMAND nice ${tidy})
aspen_script_test(tidy_self_test LABEL tidy EXTENDED COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/self_test)
aspen_python_test(clang_tidy_changed_test LABEL tidy EXTENDED)
aspen_script_test(scripts LABEL tidy EXTENDED COMMAND nice ${CMAKE_CURRENT_SOURCE_DIR}/scripts)
aspen_tests_give_way(tidy scripts)
aspen_script_test(link_modules LABEL tidy EXTENDED NEEDS aspen_link_tests
                  COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target aspen_link_tests)
aspen_python_test(run_test LABEL tidy SCRIPT run_test.py ${CMAKE_BINARY_DIR})
