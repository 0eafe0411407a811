# aspen_precompile(DIRECTORY) has the standard headers read once, not once for each file of each
# target below it, which spares a second a file; for tests also GoogleTest's. A compiler takes them
# only with the optimisation that they were made with, so there is one set for each level in use.

set(ASPEN_STANDARD_HEADERS
    <algorithm> <array> <atomic> <chrono> <condition_variable> <cstdint> <cstring> <deque>
    <functional> <map> <memory> <mutex> <optional> <set> <span> <stop_token> <string> <string_view>
    <thread> <unordered_map> <utility> <variant> <vector>)
# A precompiled header also slows down each source that does not need it. Nearly all that is
# optimised for size needs protobuf or JSON, and few other targets do.
set(ASPEN_LIBRARY_HEADERS
    <filesystem> <fstream> <google/protobuf/generated_message_bases.h> <google/protobuf/message.h>
    <nlohmann/json.hpp>)

function(aspen_precompile directory)
  get_property(folders DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(folder IN LISTS folders)
    aspen_precompile(${folder})
  endforeach()
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  list(FILTER targets EXCLUDE REGEX "^(aspen_headers_|link_)")
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    if(type MATCHES "EXECUTABLE|STATIC_LIBRARY|OBJECT_LIBRARY")
      aspen_precompile_for(${target})
    endif()
  endforeach()
endfunction()

function(aspen_precompile_for target)
  get_property(level TARGET ${target} PROPERTY COMPILE_OPTIONS)
  list(FILTER level INCLUDE REGEX "^-O")
  get_property(libraries TARGET ${target} PROPERTY LINK_LIBRARIES)
  set(kind standard)
  if(aspen_test_main IN_LIST libraries)
    set(kind gtest)
  elseif(level AND level STREQUAL ASPEN_SMALL)
    set(kind libraries)
  endif()

  set(headers aspen_headers_${kind}${level})
  if(NOT TARGET ${headers})
    add_library(${headers} OBJECT EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/cmake/link_main.cc)
    set_target_properties(${headers} PROPERTIES UNITY_BUILD OFF)
    target_compile_options(${headers} PRIVATE ${level})
    target_precompile_headers(${headers} PRIVATE ${ASPEN_STANDARD_HEADERS})
    if(kind STREQUAL "gtest")
      target_link_libraries(${headers} PRIVATE GTest::gtest)
      target_precompile_headers(${headers} PRIVATE <filesystem> <fstream> <gtest/gtest.h>)
    elseif(kind STREQUAL "libraries")
      target_link_libraries(${headers} PRIVATE protobuf::libprotobuf nlohmann_json::nlohmann_json)
      target_precompile_headers(${headers} PRIVATE ${ASPEN_LIBRARY_HEADERS})
    endif()
  endif()
  target_precompile_headers(${target} REUSE_FROM ${headers})
endfunction()
