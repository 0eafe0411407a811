# The objects with failpoints come before the libraries without. They replace whole unity builds:
# all of the log, and the replica's sources that are compiled apart (MUTANTS in aspen_module).
get_target_property(wal_sources aspen_wal SOURCES)
get_target_property(replica_sources aspen_replica ASPEN_MUTANTS)
get_target_property(libraries aspen-etcd LINK_LIBRARIES)
set_source_files_properties(${replica_sources} PROPERTIES UNITY_GROUP replica)
file(GLOB_RECURSE other_sources ${PROJECT_SOURCE_DIR}/node/*.cc)
list(REMOVE_ITEM other_sources ${wal_sources} ${replica_sources})
foreach(source IN LISTS other_sources)
  file(STRINGS ${source} failpoint REGEX ASPEN_FAILPOINT LIMIT_COUNT 1)
  if(failpoint)
    message(FATAL_ERROR "${source} has a failpoint that would never fire: "
                        "add it to the sources of aspen-etcd-failpoints")
  endif()
endforeach()
aspen_program(aspen-etcd-failpoints
              SOURCES gofail.cc registry.cc ${wal_sources} ${replica_sources}
                      $<TARGET_OBJECTS:aspen-etcd>
              DEPS ${libraries})
target_compile_definitions(aspen-etcd-failpoints PRIVATE ASPEN_FAILPOINTS=1)
target_compile_options(aspen-etcd-failpoints PRIVATE -O0)  # compiles fastest

aspen_python_test(failpoints_test LABEL interop EXTENDED
                  NEEDS aspen-etcd-failpoints aspen-etcd aspen-node aspenctl)
