aspen_test(actor_test LABEL unit DEPS aspen_runtime)

aspen_python_test(actor_manual_test LABEL unit SCRIPT package_test.py pages)
aspen_python_test(actor_reference_test LABEL unit SCRIPT reference_test.py)
if(NOT ASPEN_SANITIZE)
  aspen_python_test(actor_installed_test LABEL unit EXTENDED
    NEEDS ${ASPEN_LIBRARIES}
    SCRIPT package_test.py installed ${CMAKE_BINARY_DIR})
  aspen_python_test(actor_fetched_test LABEL unit EXTENDED SCRIPT package_test.py fetched)
  if(NOT ASPEN_QUIC)
    set_property(TEST actor_installed_test actor_fetched_test APPEND PROPERTY ENVIRONMENT
                 ASPEN_QUIC=OFF)
  endif()
  aspen_tests_give_way(actor_installed_test actor_fetched_test)
endif()
