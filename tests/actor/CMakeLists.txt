aspen_test(actor_test LABEL unit DEPS aspen_actor)

if(Python3_Interpreter_FOUND AND NOT ASPEN_SANITIZE)
  aspen_script_test(actor_installed_test LABEL unit NEEDS aspen_actor_library
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py installed
            ${CMAKE_BINARY_DIR})
  aspen_script_test(actor_fetched_test LABEL unit
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py fetched)
  aspen_tests_give_way(actor_installed_test actor_fetched_test)
endif()
