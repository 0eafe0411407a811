cmake_minimum_required(VERSION 4.4)
project(aspen VERSION 0.6.0 LANGUAGES C CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16
   OR CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "Aspen needs GCC 16 or Clang 22, or newer. ${CMAKE_CXX_COMPILER} is version "
                      "${CMAKE_CXX_COMPILER_VERSION}.")
endif()
# No source uses modules, and scanning for them preprocesses every file a second time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# A libstdc++ that was configured for glibc before 2.30, as conda-forge's is, otherwise times the
# waits of condition variables by the wall clock: setting that back would stall them.
set(ASPEN_MONOTONIC_WAITS _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
add_compile_definitions(${ASPEN_MONOTONIC_WAITS})

# For other projects that take this one in, and machines without the other libraries.
if(PROJECT_IS_TOP_LEVEL)
  option(ASPEN_ACTORS_ONLY "build only the actor library, which has few dependencies" OFF)
else()
  option(ASPEN_ACTORS_ONLY "build only the actor library, which has few dependencies" ON)
endif()
if(ASPEN_ACTORS_ONLY)
  if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
  endif()
  # Inside another project, that project chooses the flags.
  if(PROJECT_IS_TOP_LEVEL)
    include(cmake/Hardening.cmake)
  endif()
  include(cmake/ActorLibrary.cmake)
  include(cmake/RemoteLibrary.cmake)
  if(PROJECT_IS_TOP_LEVEL)
    include(cmake/Package.cmake)
  endif()
  return()
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Aspen)
include(Tests)

enable_testing()

# In the order of the layers.
foreach(folder
    proto node/base node/crypto node/port node/raft node/auth node/history node/kv node/membership
    node/platform/posix node/platform/prometheus node/platform/log node/platform/flags
    node/platform/json node/net/tcp node/net/tls node/net/quic node/net/http node/actors
    node/storage/snapshot node/wire node/replica
    node/storage/wal node/storage/rocksdb node/storage/etcd_files node/storage/data_directory
    node/observability node/diagnosis
    node/api/pipeline node/api/security node/api/json node/api/rpc node/api/services node/api
    node/client node/backup/s3 node/backup/age node/backup node/replication node/cli
    node/server/config node/server node/server/etcd
    examples/remote examples/durable examples/replicated)
  add_subdirectory(${folder})
endforeach()
if(ASPEN_OPERATOR)
  foreach(folder
      operator/api operator/plan operator/port operator/kube operator/control operator/adapter/kube
      operator/adapter/x509 operator/adapter/nodes operator/adapter/zoneinfo operator)
    add_subdirectory(${folder})
  endforeach()
endif()
include(ActorLibrary)
include(RemoteLibrary)
include(Package)
if(ASPEN_BUILD_TESTS)
  add_subdirectory(tests)
endif()
aspen_compile_together(${CMAKE_SOURCE_DIR})
# The other builds stay without, and show what a source lacks.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT ASPEN_SANITIZE AND NOT CMAKE_CROSSCOMPILING)
  aspen_precompile(${CMAKE_SOURCE_DIR})
endif()
