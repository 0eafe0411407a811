# Example programs for Aspen's actor library, set up as a standalone project:
#   cmake -S examples -B build && cmake --build build                    with libaspen-actor-dev
#   cmake -S examples -B build -DASPEN_GIT=URL && cmake --build build    from Aspen's repository
cmake_minimum_required(VERSION 4.4)
project(aspen_examples LANGUAGES CXX)

if(ASPEN_GIT)
  include(FetchContent)
  FetchContent_Declare(aspen GIT_REPOSITORY ${ASPEN_GIT} GIT_TAG HEAD)
  FetchContent_MakeAvailable(aspen)
else()
  find_package(aspen REQUIRED)
endif()

foreach(example counter pool simulated tour)
  add_executable(${example} ${example}.cc)
  target_link_libraries(${example} PRIVATE aspen::actor)
endforeach()
if(TARGET aspen::remote)
  add_subdirectory(remote)
endif()
if(TARGET aspen::durable)
  add_subdirectory(durable)
endif()
