# What every module shares: flags, libraries, and the functions that declare them.
#   aspen_module(NAME [ROOMS folder...] [DEPS target...] [SYSTEM_DEPS target...] [MUTANTS]
#                [WAITS | COMPACT])
#       the static library aspen_NAME from the *.cc files of the current folder and of its ROOMS;
#       MUTANTS: those with mutants.h or failpoint.h are compiled apart from the rest and named in
#       its property ASPEN_MUTANTS, as a program has others in their place (tests/sim);
#       WAITS: its programs wait for a network most of their time, so it is made small, not fast,
#       which takes a fifth less to compile; COMPACT: likewise, but it stays optimised under the
#       sanitizers, because its tests compute
#   aspen_program(NAME SOURCES file... DEPS target...)
#       a program in bin/; those of ASPEN_INSTALLED are installed, those of ASPEN_JEMALLOC allocate
#       with jemalloc
# Each module with sources also gets a link test: the whole archive against only what it declares.

include(GNUInstallDirs)

# The cache is shared between checkouts: paths below the source folder count relative to it. What a
# file includes is learnt from the compiler itself (DEPEND), which spares a second preprocessor.
# Without that SLOPPINESS it keeps nothing that has precompiled headers; no source names the time.
find_program(ASPEN_CCACHE ccache)
if(ASPEN_CCACHE)
  # Unless it knows that c++ is GCC, it rejects the precompiled headers of another checkout.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(compiler_type CCACHE_COMPILERTYPE=gcc)
  endif()
  set(launcher env ${compiler_type} CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
               CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${ASPEN_CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
endif()
find_program(ASPEN_MOLD mold)
if(ASPEN_MOLD AND NOT CMAKE_CROSSCOMPILING)
  # The mold of Debian 13 cannot read the linker script by which GCC adds libatomic.
  add_link_options(-fuse-ld=mold $<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
  # If a program's code ends just before a page boundary, the mold of Debian 12 otherwise begins
  # RELRO on an unmapped page, and the program cannot be loaded.
  add_link_options(LINKER:-z,separate-code)
endif()

# Who works on a few files may prefer -DCMAKE_UNITY_BUILD=OFF.
set(CMAKE_UNITY_BUILD ON CACHE BOOL "compile the files of a target together")
include(Together)
include(Precompiled)

set(ASPEN_SANITIZE "" CACHE STRING "sanitizers, as in -fsanitize=")
option(ASPEN_FUZZ "drive the fuzz targets by libFuzzer: see tests/fuzz" OFF)
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g1")
set(CMAKE_CXX_FLAGS_SHORT -Og)
set(ASPEN_SMALL "")
if(CMAKE_BUILD_TYPE STREQUAL "Short")
  set(ASPEN_SMALL -Og)  # as all others, but it selects the precompiled headers
elseif(ASPEN_SANITIZE AND NOT ASPEN_FUZZ)
  # Optimising instrumented code more than doubles the compile time.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")
  set(ASPEN_SMALL -O0)
elseif(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT ASPEN_SANITIZE)
  set(ASPEN_SMALL -Os)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # It collects its garbage at twice as many KiB, which few files reach.
  add_compile_options(--param=ggc-min-heapsize=786432)
endif()
# Abseil includes <ciso646>, whose #warning is reported even from a system header.
add_compile_options(-Wno-cpp)
# Some libraries ask for -pthread; all have it, so that the same precompiled headers fit all.
add_compile_options(-fno-omit-frame-pointer -pthread)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-march=x86-64-v2)
endif()
# Assertions print node/raft/core.cc, wherever the checkout is and however the cache names it.
file(RELATIVE_PATH source_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR})
add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=
                    -fmacro-prefix-map=${source_from_build}=)
if(ASPEN_SANITIZE)
  add_compile_options(-fsanitize=${ASPEN_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ASPEN_SANITIZE})
  add_compile_definitions(ASPEN_SANITIZED=1)
  # These three instrument every member access, and AddressSanitizer reports most of what they find.
  if(NOT ASPEN_FUZZ)
    add_compile_options(-fno-sanitize=null,alignment,vptr)
  endif()
  # gcc sees uninitialised values in tl::expected where the sanitizers change the flow.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-Wno-error=maybe-uninitialized)
  endif()
endif()
# Libraries name dependencies that the programs do not use. Not every compiler drops them unasked.
add_link_options(LINKER:--as-needed)
include(Hardening)
include(Runtime)

if(ASPEN_FUZZ)
  add_compile_options(-ffunction-sections -fdata-sections
                      -fsanitize-coverage-ignorelist=${CMAKE_SOURCE_DIR}/tests/fuzz/libraries.txt)
endif()

set(ASPEN_INSTALLED aspen-node aspen-etcd aspenctl aspen-operator)
set(ASPEN_JEMALLOC aspen-node aspen-etcd aspen-bench aspen-sim aspen-sim-mutants)

set(ASPEN_WARNINGS -Wall -Wextra -Wconversion -Wshadow -Wold-style-cast -Wswitch-enum
    -Wnon-virtual-dtor -Woverloaded-virtual)
# CI turns it on. Warnings about another architecture's code stop no release.
option(ASPEN_WERROR "treat compiler warnings as errors" OFF)
if(ASPEN_WERROR AND NOT CMAKE_CROSSCOMPILING)
  list(APPEND ASPEN_WARNINGS -Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND ASPEN_WARNINGS -Wlogical-op -Wduplicated-cond -Wuseless-cast)
  # A source that is compiled with others looks like a header to it.
  list(APPEND ASPEN_WARNINGS -Wno-subobject-linkage)
endif()

include(Dependencies)

# Links the whole archive of a module, so that a symbol it uses without declaring where it comes
# from is an error, though every program happens to link that library too.
add_custom_target(aspen_link_tests)
function(aspen_link_test name)
  add_executable(link_${name} EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/cmake/link_main.cc)
  target_link_libraries(link_${name} PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,aspen_${name}>")
  set_target_properties(link_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/link)
  add_dependencies(aspen_link_tests link_${name})
endfunction()

function(aspen_module name)
  cmake_parse_arguments(ARG "MUTANTS;WAITS;COMPACT" "" "ROOMS;DEPS;SYSTEM_DEPS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS *.cc)
  foreach(room ${ARG_ROOMS})
    file(GLOB room_sources CONFIGURE_DEPENDS ${room}/*.cc)
    list(APPEND sources ${room_sources})
  endforeach()
  if(NOT sources)
    add_library(aspen_${name} INTERFACE)
    target_include_directories(aspen_${name} INTERFACE ${CMAKE_SOURCE_DIR})
    target_link_libraries(aspen_${name} INTERFACE ${ARG_DEPS} ${ARG_SYSTEM_DEPS})
    return()
  endif()
  add_library(aspen_${name} STATIC ${sources})
  target_include_directories(aspen_${name} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(aspen_${name} PUBLIC ${ARG_DEPS} ${ARG_SYSTEM_DEPS})
  target_compile_options(aspen_${name} PRIVATE ${ASPEN_WARNINGS})
  if(ARG_WAITS OR (ARG_COMPACT AND NOT ASPEN_SANITIZE))
    target_compile_options(aspen_${name} PRIVATE ${ASPEN_SMALL})
  endif()
  if(ARG_MUTANTS)
    foreach(source ${sources})
      file(STRINGS ${source} mutants REGEX "^#include .*(mutants|failpoint)\\.h" LIMIT_COUNT 1)
      if(mutants)
        set_source_files_properties(${source} PROPERTIES UNITY_GROUP mutants)
        set_property(TARGET aspen_${name} APPEND PROPERTY ASPEN_MUTANTS ${source})
      endif()
    endforeach()
  endif()
  aspen_link_test(${name})
endfunction()

function(aspen_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_compile_options(${name} PRIVATE ${ASPEN_WARNINGS})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  if(name IN_LIST ASPEN_JEMALLOC AND NOT ASPEN_SANITIZE)
    target_link_libraries(${name} PRIVATE PkgConfig::JEMALLOC)
  endif()
  if(name IN_LIST ASPEN_INSTALLED)
    install(TARGETS ${name} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT ${name})
  endif()
endfunction()
