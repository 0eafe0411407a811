# The functions that declare tests.
#   aspen_test(NAME LABEL label [SHORT | EXTENDED] [TIMEOUT seconds] [SOURCES file...]
#              [DEPS target...] [DEFINITIONS name...] [PARTS test=suites...] [COMPUTES] [ALONE]
#              [GIVES_WAY])
#       the GoogleTest cases in the *_test.cc files of the current folder (or SOURCES), as one
#       ctest; it exits 77 (skipped) when every test that ran was skipped. PARTS: suites that are
#       a ctest of their own, as in tls_test=Tls*:Certificates*. COMPUTES: it gets -Og and jemalloc;
#       in a shared program, the first test decides. The unit tests of a layer share the program
#       LAYER_tests, and contract tests the program contract_tests, so that their headers are
#       parsed once. With ALONE or another label, the program is NAME. GIVES_WAY: see below
#   aspen_script_test(NAME LABEL label [SHORT | EXTENDED] [TIMEOUT s] [NEEDS target...] COMMAND ...)
#       any other program as a ctest; exit status 77 means skipped. Its environment has ASPEN_BIN,
#       the folder of the built programs, and ASPEN_SOURCE, the checkout
#   aspen_python_test(NAME [SCRIPT file argument...] ...)
#       the same for a Python script of the current folder, by default NAME.py
#   The tiers: plain `tests/run` runs the unit and tidy tests and those marked SHORT. --quick adds
#       the other unmarked ones. --all adds those marked EXTENDED, which are slow or need a tool
#       of docker/packages-test-all.txt
#   aspen_tests_give_way(TEST...)
#       these compute under `nice`, and no clock decides whether they pass. They run beside the
#       others, on what those leave of the processors. All of label sim do
# What may take longest starts first (COST), so that nothing long is left for the end.
# For each processor tests/run has two `places`, and a `spare` one for the tests that give way.
# Tests of real processes (interop) and contract tests mostly wait, and take one place. The rest
# take two, as do contract tests under a sanitizer.
# tests/run selects tests, and the targets that they need, from tests.txt in the build folder.

# The programs build without the test libraries; tests/run insists on them.
set(ASPEN_TESTS AUTO CACHE STRING "build the tests: ON, OFF, or AUTO (if GoogleTest is there)")
if(ASPEN_TESTS MATCHES "^(ON|AUTO)$")
  set(insist QUIET)
  if(ASPEN_TESTS STREQUAL "ON")
    set(insist REQUIRED)
  endif()
  find_package(GTest CONFIG ${insist})
  find_package(benchmark CONFIG ${insist})
  find_package(Python3 3.15 ${insist} COMPONENTS Interpreter)
endif()
if(GTest_FOUND AND benchmark_FOUND AND Python3_FOUND)
  set(ASPEN_BUILD_TESTS ON)
else()
  set(ASPEN_BUILD_TESTS OFF)
  message(STATUS "Tests are not built: ASPEN_TESTS is ${ASPEN_TESTS}, GoogleTest found: "
                 "'${GTest_FOUND}', benchmark: '${benchmark_FOUND}', Python: '${Python3_FOUND}'")
endif()
if(ASPEN_BUILD_TESTS)
  add_library(aspen_test_main STATIC ${CMAKE_SOURCE_DIR}/cmake/test_main.cc)
  target_link_libraries(aspen_test_main PUBLIC GTest::gtest GTest::gmock)
  target_compile_options(aspen_test_main PRIVATE ${ASPEN_WARNINGS})
endif()

file(WRITE ${CMAKE_BINARY_DIR}/tests.txt "")

# A line of tests.txt: name, label, tier, folder, and the targets that the test needs (ARGN). It
# reads ARG_SHORT and ARG_EXTENDED of its caller.
function(aspen_register_test name label timeout)
  if(NOT label MATCHES
     "^(unit|contract|sim|interop|tidy|clients|images|mutations|kube|kube-long|bench)$")
    message(FATAL_ERROR "Test ${name}: tests/run knows no label '${label}'")
  endif()
  set(tier quick)
  if(label MATCHES "^(kube|kube-long|bench)$")
    set(tier special)
  elseif(ARG_EXTENDED)
    set(tier extended)
  elseif(ARG_SHORT OR label MATCHES "^(unit|tidy)$")
    set(tier short)
  endif()
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
  string(JOIN " " line ${name} ${label} ${tier} ./${folder} ${ARGN})
  file(APPEND ${CMAKE_BINARY_DIR}/tests.txt "${line}\n")

  if(ASPEN_SANITIZE)
    math(EXPR timeout "${timeout} * 4")
  endif()
  set(cost ${timeout})
  set(weight 2)
  if(label MATCHES "^(interop|clients|images)$"
     OR (label STREQUAL "contract" AND NOT ASPEN_SANITIZE))
    set(weight 1)
  endif()
  if(label MATCHES "^(unit|contract)$")
    set(cost 1)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77 TIMEOUT ${timeout}
                       COST ${cost} PROCESSORS ${weight} RESOURCE_GROUPS places:${weight})
endfunction()

function(aspen_tests_give_way)
  set(others_seconds 3600)  # for so long the others may leave them next to nothing
  foreach(test IN LISTS ARGN)
    get_test_property(${test} TIMEOUT timeout)
    math(EXPR timeout "${timeout} + ${others_seconds}")
    set_tests_properties(${test} PROPERTIES TIMEOUT ${timeout} COST ${timeout} PROCESSORS 1
                         RESOURCE_GROUPS spare:1)
  endforeach()
endfunction()

function(aspen_test_program name computes)
  add_executable(${name})
  # What they test is compiled as in the product; most tests themselves only have to be built fast.
  # -Og compiles nearly as fast as -O0 does, and runs several times faster.
  set(level -O0)
  if(computes)
    set(level -Og)
  endif()
  target_compile_options(${name} PRIVATE ${ASPEN_WARNINGS} ${level})
  if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT ASPEN_SANITIZE)
    target_compile_options(${name} PRIVATE -g0)  # a test that fails names its line itself
  endif()
  target_link_libraries(${name} PRIVATE aspen_test_main)
  if(computes AND NOT ASPEN_SANITIZE)
    target_link_libraries(${name} PRIVATE PkgConfig::JEMALLOC)
  endif()
endfunction()

function(aspen_test name)
  cmake_parse_arguments(ARG "ALONE;COMPUTES;EXTENDED;GIVES_WAY;SHORT" "LABEL;TIMEOUT"
                        "SOURCES;DEFINITIONS;DEPS;PARTS" ${ARGN})
  if(NOT ARG_SOURCES)
    file(GLOB ARG_SOURCES CONFIGURE_DEPENDS *_test.cc)
  endif()
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  set(target ${name})
  if(ASPEN_LAYER AND NOT ARG_ALONE AND ARG_LABEL STREQUAL "unit")
    set(target ${ASPEN_LAYER}_tests)
  elseif(ASPEN_LAYER AND NOT ARG_ALONE AND ARG_LABEL STREQUAL "contract")
    set(target contract_tests)
  endif()
  if(NOT TARGET ${target})
    aspen_test_program(${target} ${ARG_COMPUTES})
  endif()
  target_sources(${target} PRIVATE ${ARG_SOURCES})
  target_link_libraries(${target} PRIVATE ${ARG_DEPS})
  target_compile_definitions(${target} PRIVATE ${ARG_DEFINITIONS})
  set(program $<TARGET_FILE:${target}>)
  if(NOT target STREQUAL name)
    foreach(source IN LISTS ARG_SOURCES)
      cmake_path(ABSOLUTE_PATH source NORMALIZE)
      cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
      list(APPEND program ${source})
    endforeach()
  endif()
  if(ARG_LABEL STREQUAL "sim")
    set(ARG_GIVES_WAY ON)
  endif()
  if(ARG_GIVES_WAY)
    list(PREPEND program nice)
  endif()
  set(others "")
  set(tests ${name})
  foreach(part ${ARG_PARTS})
    string(REPLACE "=" ";" part ${part})
    list(GET part 0 test)
    list(GET part 1 suites)
    add_test(NAME ${test} COMMAND ${program} --gtest_filter=${suites})
    list(APPEND tests ${test})
    list(APPEND others ${suites})
  endforeach()
  if(others)
    list(JOIN others ":" others)
    list(APPEND program --gtest_filter=-${others})
  endif()
  add_test(NAME ${name} COMMAND ${program})
  foreach(test ${tests})
    aspen_register_test(${test} ${ARG_LABEL} ${ARG_TIMEOUT} ${target})
    if(ASPEN_SANITIZE MATCHES "thread")
      set_property(TEST ${test} PROPERTY ENVIRONMENT
                   TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/cmake/tsan.supp)
    endif()
  endforeach()
  if(ARG_GIVES_WAY)
    aspen_tests_give_way(${tests})
  endif()
endfunction()

function(aspen_script_test name)
  cmake_parse_arguments(ARG "EXTENDED;SHORT" "LABEL;TIMEOUT" "NEEDS;COMMAND" ${ARGN})
  if(aspen-operator IN_LIST ARG_NEEDS AND NOT ASPEN_OPERATOR)
    return()
  endif()
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  aspen_register_test(${name} ${ARG_LABEL} ${ARG_TIMEOUT} ${ARG_NEEDS})
  set_property(TEST ${name} PROPERTY ENVIRONMENT ASPEN_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
               ASPEN_SOURCE=${CMAKE_SOURCE_DIR})
  if(ASPEN_SANITIZE)
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT ASPEN_SANITIZED=1)
  endif()
endfunction()

function(aspen_python_test name)
  cmake_parse_arguments(ARG "EXTENDED;SHORT" "LABEL;TIMEOUT" "NEEDS;SCRIPT" ${ARGN})
  if(NOT ARG_SCRIPT)
    set(ARG_SCRIPT ${name}.py)
  endif()
  list(POP_FRONT ARG_SCRIPT script)
  set(script ${CMAKE_CURRENT_SOURCE_DIR}/${script})
  if(NOT EXISTS ${script})
    message(FATAL_ERROR "Test ${name}: there is no ${script}")
  endif()
  set(tier "")
  if(ARG_EXTENDED)
    set(tier EXTENDED)
  elseif(ARG_SHORT)
    set(tier SHORT)
  endif()
  aspen_script_test(${name} LABEL ${ARG_LABEL} ${tier} TIMEOUT ${ARG_TIMEOUT} NEEDS ${ARG_NEEDS}
                    COMMAND ${Python3_EXECUTABLE} ${script} ${ARG_SCRIPT})
endfunction()
