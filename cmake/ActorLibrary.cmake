# The actors as a library for programs outside the checkout, aspen::actor: by find_package(aspen)
# when it is installed, by FetchContent or add_subdirectory otherwise. It needs <tl/expected.hpp>
# alone, and <xxhash.h> while it is built. What it uses of node/base is part of it.

include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
find_package(Threads REQUIRED)
foreach(header tl/expected.hpp:libexpected-dev xxhash.h:libxxhash-dev)
  string(REPLACE ":" ";" header ${header})
  list(GET header 0 file)
  list(GET header 1 package)
  find_path(ASPEN_${package} ${file})
  if(NOT ASPEN_${package})
    message(FATAL_ERROR "The actor library needs <${file}>: on Debian, apt install ${package}")
  endif()
endforeach()

# The rest of Aspen, if it is built, has compiled the actors already.
if(TARGET aspen_runtime)
  set(sources $<TARGET_OBJECTS:aspen_runtime>)
else()
  file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/node/actors/runtime/*.cc
       ${PROJECT_SOURCE_DIR}/node/actors/runtime/detail/*.cc)
endif()
set(base assert checksum error error_text prng)
list(TRANSFORM base PREPEND ${PROJECT_SOURCE_DIR}/node/base/)
list(TRANSFORM base APPEND .cc)
# gcc -Og cannot honor the forced inlining of xxhash.
set_source_files_properties(${base} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
                            COMPILE_DEFINITIONS "XXH_INLINE_ALL;XXH_NO_INLINE_HINTS=1")
add_library(aspen_actor_library STATIC ${sources} ${base})
add_library(aspen::actor ALIAS aspen_actor_library)
set_target_properties(aspen_actor_library PROPERTIES OUTPUT_NAME aspen-actor EXPORT_NAME actor
                      UNITY_BUILD ON)
target_compile_features(aspen_actor_library PUBLIC cxx_std_23)
# The linker may keep a program's instance of a wait in place of the library's.
target_compile_definitions(aspen_actor_library PUBLIC ${ASPEN_MONOTONIC_WAITS})
target_link_libraries(aspen_actor_library PUBLIC Threads::Threads)
target_include_directories(aspen_actor_library PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/node/actors/include>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/aspen>)

# ---- what libaspen-actor-dev holds

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/aspen)
install(TARGETS aspen_actor_library EXPORT aspen COMPONENT actor-dev)
install(EXPORT aspen NAMESPACE aspen:: FILE aspen-targets.cmake DESTINATION ${package}
        COMPONENT actor-dev)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/aspen-config-version.cmake
                                 COMPATIBILITY SameMinorVersion)
install(FILES ${PROJECT_SOURCE_DIR}/cmake/package/aspen-config.cmake
              ${PROJECT_BINARY_DIR}/aspen-config-version.cmake
        DESTINATION ${package} COMPONENT actor-dev)
file(RELATIVE_PATH up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(${PROJECT_SOURCE_DIR}/cmake/package/aspen-actor.pc.in
               ${PROJECT_BINARY_DIR}/aspen-actor.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/aspen-actor.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
        COMPONENT actor-dev)

set(headers ${CMAKE_INSTALL_INCLUDEDIR}/aspen)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/node/actors/include/aspen/
        DESTINATION ${headers} COMPONENT actor-dev)

# Installs internal headers that public ones include. Each argument is a folder below node/, or a
# header without its ending.
function(aspen_install_headers)
  foreach(path IN LISTS ARGN)
    get_filename_component(parent ${path} DIRECTORY)
    set(source ${PROJECT_SOURCE_DIR}/node/${path})
    set(to DESTINATION ${headers}/node/${parent} COMPONENT actor-dev)
    if(IS_DIRECTORY ${source})
      install(DIRECTORY ${source} ${to} FILES_MATCHING PATTERN *.h)
    else()
      install(FILES ${source}.h ${to})
    endif()
  endforeach()
endfunction()

aspen_install_headers(actors/runtime base port)
