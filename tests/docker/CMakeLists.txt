if(Python3_Interpreter_FOUND)
  aspen_script_test(image_archive_test LABEL unit
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/image_archive_test.py)
  aspen_script_test(release_test LABEL unit
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/release_test.py)
  # The first time it fetches a Debian; after that it takes seconds.
  aspen_script_test(image_test LABEL interop TIMEOUT 1200 NEEDS aspen-node aspenctl
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/image_test.py)
endif()
